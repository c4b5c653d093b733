package io.flotilla.sim.fleet;

import io.flotilla.codec.StoredRecord.ClockRecord;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.IOException;
import java.util.List;

/** A {@link ChainMachine} with a timer and leader callbacks. A timer entry counts as a command with a negative id. */
final class TimedChainMachine extends ChainMachine implements TimedStateMachine, LeaderAware {
    /** 0 unless a leadership has started and not stopped. */
    private long leaderTerm;

    private final long openedMs;
    /** The deadline that was pending without a leader when this state machine was opened, if any. */
    private final long deadlineInOutageMs;
    /** The clock records that this host had stored by then. */
    private final List<ClockRecord> storedClocks;

    TimedChainMachine(Cluster cluster, FleetHost host, GroupModel group) throws IOException {
        super(cluster, host, group);
        openedMs = cluster.nowMs();
        deadlineInOutageMs =
                group.leaderships.running().isEmpty() ? group.history.latest().deadlineMs() : NO_DEADLINE;
        storedClocks = List.copyOf(group.clocks.getOrDefault(host.id, List.of()));
    }

    @Override
    public long timerGraceMs() {
        return group.id % 3 == 0 ? 0 : 3_000;
    }

    @Override
    void apply(long commandId, Command command) {
        if (command.term() == leaderTerm) {
            checkStoredTime(command);
            if (commandId < 0 && state.deadlineMs() == deadlineInOutageMs && deadlineInOutageMs <= command.timeMs()) {
                checkGrace();
            }
        }
        super.apply(commandId, command);
    }

    private void checkStoredTime(Command command) {
        Copies.Copy copy = group.copies.on(host.id);
        for (ClockRecord stored : storedClocks) {
            if (copy != null
                    && stored.replicaId() == copy.replicaId
                    && stored.commandIndex() == state.index()
                    && command.timeMs() != 0) {
                cluster.reach("stored time resumed");
                cluster.require(
                        command.timeMs() >= stored.timeMs() + stored.elapsedMs(),
                        Invariant.TIMER_RESTART,
                        () -> host + " continues " + group + " at time " + command.timeMs() + " after storing "
                                + stored);
            }
        }
    }

    private void checkGrace() {
        boolean usedUp = storedClocks.stream()
                .anyMatch(stored -> stored.graceCount() == 2 && stored.graceEndMs() >= deadlineInOutageMs);
        if (timerGraceMs() > 0 && !usedUp) {
            long waitedMs = cluster.nowMs() - openedMs;
            cluster.reach("timer fired after its grace period");
            cluster.require(
                    waitedMs >= timerGraceMs(),
                    Invariant.TIMER_RESTART,
                    () -> host + " fires the timer of " + group + " only " + waitedMs + " ms after an outage");
        }
    }

    @Override
    public long lastTimeMs() {
        return state.timeMs();
    }

    @Override
    public long nextDeadlineMs() {
        return state.deadlineMs();
    }

    @Override
    public boolean startsTimeAutomatically() {
        return group.id % 2 == 0;
    }

    @Override
    public void onTimer(Command timer) {
        cluster.reach(state.deadlineMs() <= timer.timeMs() ? "timer fired" : "time recorded");
        apply(-timer.index(), timer);
    }

    @Override
    public void onLeaderStart(long term) {
        requireLeaderTerm(0, "onLeaderStart");
        leaderTerm = term;
        group.leaderships.onStart(this, term);
    }

    @Override
    public void onLeaderStop(long term) {
        requireLeaderTerm(term, "onLeaderStop");
        leaderTerm = 0;
    }

    @Override
    public void close() {
        requireLeaderTerm(0, "close");
        super.close();
    }

    /** Whether the tasks of that term would be running now. */
    boolean leadsIn(long term) {
        return leaderTerm == term && host.process == process;
    }

    private void requireLeaderTerm(long expected, String call) {
        requireOpen(call);
        cluster.require(
                leaderTerm == expected,
                Invariant.LEADER_TASKS,
                () -> host + " calls " + call + " for " + group + " with leader term " + leaderTerm + ", not "
                        + expected);
    }
}
