package io.flotilla.placement;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Evens out replicas or leaderships. It repeatedly moves one replica or leadership from the most loaded host to a host
 * with at least two fewer. If constraints forbid every direct move, a breadth-first search finds a chain of moves
 * through other hosts. Each step lowers the sum of the squared loads, so the algorithm terminates.
 */
final class LoadSpreader {
    private record Step(
            PlannedGroup group,
            PlannedHost from,
            PlannedHost to,
            @Nullable Step before) {}

    private final boolean leaders;
    /** The hosts whose load may still change, least loaded first. */
    private final TreeSet<PlannedHost> open;
    /** Varies the group that is tried first, so that moves are spread over many groups. */
    private int rotation;

    LoadSpreader(Collection<PlannedHost> hosts, boolean leaders) {
        this.open = new TreeSet<>(hosts);
        this.leaders = leaders;
    }

    void run() {
        while (!open.isEmpty() && open.last().load - open.first().load >= 2) {
            PlannedHost busiest = open.last();
            Step step = direct(busiest);
            for (step = step != null ? step : findMoveChain(busiest); step != null; step = step.before) {
                if (!canMove(step.group, step.from, step.to)) {
                    open.remove(busiest);
                    break;
                }
                apply(step);
            }
        }
    }

    private @Nullable Step direct(PlannedHost from) {
        for (int i = 0; i < from.movable.size(); i++) {
            PlannedGroup group = from.movable.get(Math.floorMod(rotation++, from.movable.size()));
            for (PlannedHost to : candidates(group, open)) {
                if (to.load > from.load - 2) {
                    break;
                }
                if (canMove(group, from, to)) {
                    return new Step(group, from, to, null);
                }
            }
        }
        return null;
    }

    /**
     * Returns the last step of a shortest chain of moves to a less loaded host. If there is no chain, returns null and
     * removes the hosts that the search reached from {@link #open}.
     */
    private @Nullable Step findMoveChain(PlannedHost start) {
        TreeSet<PlannedHost> unseen = new TreeSet<>(open);
        unseen.remove(start);
        ArrayDeque<Step> queue = new ArrayDeque<>();
        Step last = null;
        do {
            PlannedHost from = last == null ? start : last.to;
            for (PlannedGroup group : from.movable) {
                List<PlannedHost> reached = new ArrayList<>();
                for (PlannedHost to : candidates(group, unseen)) {
                    if (canMove(group, from, to)) {
                        Step step = new Step(group, from, to, last);
                        if (to.load <= start.load - 2) {
                            return step;
                        }
                        reached.add(to);
                        queue.add(step);
                    }
                }
                reached.forEach(unseen::remove);
            }
            last = queue.poll();
        } while (last != null);
        open.retainAll(unseen);
        return null;
    }

    private Collection<PlannedHost> candidates(PlannedGroup group, Set<PlannedHost> among) {
        if (!leaders) {
            return among;
        }
        List<PlannedHost> voters = new ArrayList<>(group.hosts);
        voters.retainAll(among);
        Collections.sort(voters);
        return voters;
    }

    private boolean canMove(PlannedGroup group, PlannedHost from, PlannedHost to) {
        return leaders || group.canMove(from, to);
    }

    private void apply(Step step) {
        open.remove(step.from);
        open.remove(step.to);
        step.from.movable.remove(step.group);
        step.to.movable.add(step.group);
        if (leaders) {
            step.group.leader = step.to.id;
            step.from.load--;
            step.to.load++;
        } else {
            step.group.remove(step.from);
            step.group.add(step.to);
            step.group.markChanged(Move.Reason.BALANCE);
        }
        open.add(step.from);
        open.add(step.to);
    }
}
