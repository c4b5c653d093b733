package io.flotilla.schedules;

import static io.flotilla.schedules.Action.Kind.CAMPAIGN;
import static io.flotilla.schedules.Action.Kind.CHANGE;
import static io.flotilla.schedules.Action.Kind.COMPACT;
import static io.flotilla.schedules.Action.Kind.DELIVER;
import static io.flotilla.schedules.Action.Kind.DROP;
import static io.flotilla.schedules.Action.Kind.ELAPSE;
import static io.flotilla.schedules.Action.Kind.HEARTBEAT;
import static io.flotilla.schedules.Action.Kind.LEADER_LOST;
import static io.flotilla.schedules.Action.Kind.LEASE_READ;
import static io.flotilla.schedules.Action.Kind.PROPOSE;
import static io.flotilla.schedules.Action.Kind.SET_LEASE;
import static io.flotilla.schedules.Action.Kind.SYNC;
import static io.flotilla.schedules.Schedule.MAX_REPLICAS;

import io.flotilla.model.internal.Message;
import io.flotilla.schedules.Action.Kind;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reaches the states that random actions seldom reach. Each consists of ordinary actions, under the same checks. They
 * combine: a replica that one has cut off keeps its log through the next, and delayed messages stay in flight.
 */
final class StartingStates {
    private static final int NOBODY = 0;
    /** A correct group is idle much sooner. */
    private static final int MAX_PASSES = 200;

    private final ScheduleRun run;

    /** The replica that was last cut off. Further states cut it off too, until it is elected or all catch up. */
    private int straggler = NOBODY;

    StartingStates(ScheduleRun run) {
        this.run = run;
    }

    void reach(Action start) {
        int leader = start.replica();
        if (leader == straggler || start.kind() == Kind.START_ELECTED) {
            straggler = NOBODY;
        }
        ProtocolNode newest = run.group().newestLeader();
        if (newest == null || newest.id() != leader) {
            elect(leader);
            settleAndAnnounce(leader);
        }
        switch (start.kind()) {
            case START_ELECTED -> settleAndAnnounce(leader);
            case START_JOINING -> appendJointEntry(leader, start.argument());
            case START_JOINT -> {
                appendJointEntry(leader, start.argument());
                for (int id = 1; id <= MAX_REPLICAS; id++) {
                    repeat(DELIVER, leader, id);
                    repeat(SYNC, id, 0);
                }
            }
            case START_COMPACTED -> {
                propose(leader, 3);
                straggler = start.argument();
                settleAndAnnounce(leader);
                for (int id = 1; id <= MAX_REPLICAS; id++) {
                    perform(COMPACT, id, 0);
                }
            }
            case START_DIVERGED -> diverge(leader, 4, start.argument(), 1);
            case START_TIED -> diverge(leader, 3, start.argument(), 2);
            case START_OVERTAKEN -> diverge(leader, 1, start.argument(), 3);
            case START_PROBED -> probe(leader, start.argument());
            case START_SUPPORTED -> {
                probe(leader, start.argument());
                for (int id = 1; id <= MAX_REPLICAS; id++) {
                    perform(Kind.SUPPORT, id, 0);
                }
                propose(leader, 2);
                repeat(DELIVER, leader, start.argument());
            }
            case START_LEASE_MISSED -> {
                perform(SET_LEASE, leader, 0);
                straggler = start.argument();
                settle(() -> false);
                perform(LEASE_READ, leader, 0);
            }
            case START_LEASED -> {
                perform(SET_LEASE, leader, 0);
                settleAndAnnounce(leader);
                perform(LEASE_READ, leader, 0);
                settle(() -> false);
            }
            default -> throw new IllegalArgumentException(start.toString());
        }
    }

    private void appendJointEntry(int leader, int swapped) {
        BooleanSupplier isJoint = () -> run.group().started().stream()
                .anyMatch(node -> node.raft().membership().isJoint());
        perform(CHANGE, leader, swapped);
        settle(isJoint);
        if (!isJoint.getAsBoolean()) {
            perform(HEARTBEAT, leader, 0); // the responses show that the new voters have caught up
            settle(isJoint);
        }
    }

    /** The old leader still considers itself the leader afterwards. */
    private void diverge(int oldLeader, int oldBlocks, int newLeader, int newBlocks) {
        straggler = oldLeader;
        propose(oldLeader, oldBlocks);
        settle(() -> false);
        elect(newLeader);
        propose(newLeader, newBlocks);
        settleAndAnnounce(newLeader);
    }

    /** A peer that was cut off learns of its leader, but keeps its log. */
    private void probe(int leader, int peer) {
        perform(HEARTBEAT, leader, 0);
        ArrayDeque<Message> link = run.group().link(leader, peer);
        for (int pass = 0;
                pass < MAX_PASSES && !hasEntries(link.peekFirst()) && perform(DELIVER, leader, peer);
                pass++) {
            repeat(SYNC, peer, 0);
            repeat(DELIVER, peer, leader);
        }
    }

    static boolean hasEntries(@Nullable Message message) {
        return message instanceof Message.Replicate append && !append.blocks().isEmpty();
    }

    /** The candidate still loses if its log is behind. */
    private void elect(int candidate) {
        if (run.group().usesLeases()) {
            perform(ELAPSE, candidate, 2);
            perform(ELAPSE, candidate, 0);
        }
        for (int id = 1; id <= MAX_REPLICAS; id++) {
            perform(LEADER_LOST, id, 0);
        }
        perform(CAMPAIGN, candidate, 0);
        settle(() -> false);
    }

    private void propose(int leader, int blocks) {
        for (int i = 0; i < blocks; i++) {
            perform(PROPOSE, leader, i % 2);
        }
    }

    private void settleAndAnnounce(int leader) {
        settle(() -> false);
        perform(HEARTBEAT, leader, 0);
        settle(() -> false);
    }

    /** Syncs and delivers until the group is idle, or {@code isReached}. The straggler's messages are lost. */
    private void settle(BooleanSupplier isReached) {
        boolean moved = true;
        for (int pass = 0; moved && pass < MAX_PASSES; pass++) {
            moved = false;
            for (int from = 1; from <= MAX_REPLICAS; from++) {
                moved |= !isReached.getAsBoolean() && perform(SYNC, from, 0);
                for (int to = 1; to <= MAX_REPLICAS; to++) {
                    boolean hasMessage = !run.group().link(from, to).isEmpty();
                    Kind kind = from == straggler || to == straggler ? DROP : DELIVER;
                    moved |= hasMessage && !isReached.getAsBoolean() && perform(kind, from, to);
                }
            }
        }
    }

    private void repeat(Kind kind, int replica, int argument) {
        while (perform(kind, replica, argument)) {
            // Each call has done the work.
        }
    }

    /** Returns false if the action is skipped. */
    private boolean perform(Kind kind, int replica, int argument) {
        Action action = new Action(kind, replica, argument);
        boolean acts = run.actorOf(action) != null;
        run.perform(action);
        return acts;
    }
}
