package io.flotilla.chaos;

import static io.flotilla.chaos.Action.Kind.CAMPAIGN;
import static io.flotilla.chaos.Action.Kind.CHANGE;
import static io.flotilla.chaos.Action.Kind.COMPACT;
import static io.flotilla.chaos.Action.Kind.DELIVER;
import static io.flotilla.chaos.Action.Kind.DROP;
import static io.flotilla.chaos.Action.Kind.HEARTBEAT;
import static io.flotilla.chaos.Action.Kind.LEADER_LOST;
import static io.flotilla.chaos.Action.Kind.LEASE_READ;
import static io.flotilla.chaos.Action.Kind.PROPOSE;
import static io.flotilla.chaos.Action.Kind.SET_LEASE;
import static io.flotilla.chaos.Action.Kind.SYNC;
import static io.flotilla.chaos.Schedule.MAX_REPLICAS;

import io.flotilla.chaos.Action.Kind;
import java.util.function.BooleanSupplier;

/** Reaches the states that random actions seldom reach. Each consists of ordinary actions, under the same checks. */
final class StartingStates {
    private static final int NOBODY = 0;
    /** A correct group is idle much sooner. */
    private static final int MAX_PASSES = 200;

    private final ScheduleRun run;

    StartingStates(ScheduleRun run) {
        this.run = run;
    }

    void reach(Action start) {
        int leader = start.replica();
        perform(CAMPAIGN, leader, 0);
        settleAndAnnounce(leader, NOBODY);
        switch (start.kind()) {
            case START_ELECTED -> {}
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
                settleAndAnnounce(leader, start.argument());
                for (int id = 1; id <= MAX_REPLICAS; id++) {
                    perform(COMPACT, id, 0);
                }
            }
            case START_DIVERGED -> diverge(leader, start.argument());
            case START_SUPPORTED -> {
                for (int id = 1; id <= MAX_REPLICAS; id++) {
                    perform(Kind.SUPPORT, id, 0);
                }
                propose(leader, 2);
                repeat(DELIVER, leader, start.argument());
            }
            case START_LEASED -> {
                perform(SET_LEASE, leader, 0);
                settleAndAnnounce(leader, NOBODY);
                perform(LEASE_READ, leader, 0);
                settle(NOBODY, () -> false);
            }
            default -> throw new IllegalArgumentException(start.toString());
        }
    }

    private void appendJointEntry(int leader, int swapped) {
        BooleanSupplier isJoint = () -> run.group().started().stream()
                .anyMatch(node -> node.raft().membership().isJoint());
        perform(CHANGE, leader, swapped);
        settle(NOBODY, isJoint);
        if (!isJoint.getAsBoolean()) {
            perform(HEARTBEAT, leader, 0); // the responses show that the new voters have caught up
            settle(NOBODY, isJoint);
        }
    }

    /** The old leader still considers itself the leader afterwards. */
    private void diverge(int oldLeader, int newLeader) {
        propose(oldLeader, 4);
        settle(oldLeader, () -> false);
        for (int id = 1; id <= MAX_REPLICAS; id++) {
            perform(LEADER_LOST, id, 0);
        }
        perform(CAMPAIGN, newLeader, 0);
        settle(oldLeader, () -> false);
        propose(newLeader, 1);
        settleAndAnnounce(newLeader, oldLeader);
    }

    private void propose(int leader, int blocks) {
        for (int i = 0; i < blocks; i++) {
            perform(PROPOSE, leader, i % 2);
        }
    }

    private void settleAndAnnounce(int leader, int isolated) {
        settle(isolated, () -> false);
        perform(HEARTBEAT, leader, 0);
        settle(isolated, () -> false);
    }

    /** Syncs and delivers until the group is idle, or {@code isReached}. The isolated replica's messages are lost. */
    private void settle(int isolated, BooleanSupplier isReached) {
        boolean moved = true;
        for (int pass = 0; moved && pass < MAX_PASSES; pass++) {
            moved = false;
            for (int from = 1; from <= MAX_REPLICAS; from++) {
                moved |= !isReached.getAsBoolean() && perform(SYNC, from, 0);
                for (int to = 1; to <= MAX_REPLICAS; to++) {
                    boolean hasMessage = !run.group().link(from, to).isEmpty();
                    Kind kind = from == isolated || to == isolated ? DROP : DELIVER;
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
