package io.flotilla.sim.fleet;

import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.IOException;

/** A {@link ChainMachine} with a timer and leader callbacks. A timer entry counts as a command with a negative id. */
final class TimedChainMachine extends ChainMachine implements TimedStateMachine, LeaderAware {
    /** 0 unless a leadership has started and not stopped. */
    private long leaderTerm;

    TimedChainMachine(Cluster cluster, FleetHost host, GroupModel group) throws IOException {
        super(cluster, host, group);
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
