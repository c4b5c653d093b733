package io.flotilla.sim.liveness;

import io.flotilla.sim.World;
import java.util.List;

/** All liveness scenarios, in the order in which they run. Each seed draws some from each list. */
final class LivenessScenarios {
    /** Faults of hosts and connections. */
    static final List<LivenessScenario> OF_HOSTS = List.of(
            new ConnectionBreaks(),
            new LeaderStops(),
            new StopWithWritesInFlight(),
            new RestartWithLateResponses(),
            new LeadershipTransfers(),
            new CommitPropagates(),
            new ReadsFollowWrites(),
            new ProposalOverload(),
            new StoreIsSlow(),
            new StoreHangs(),
            new HostCloses(),
            new CloseWithPendingControls(),
            new LogsAreCompacted(),
            new SnapshotsCompactLogs(),
            new IdleDisks());

    /** Faults of user code. */
    static final List<LivenessScenario> OF_USERS = List.of(
            new StateMachineHangs(),
            new SyncHangs(),
            new StateMachineThrows(),
            new UpdateThrows(),
            new CloseWithHungStateMachine(),
            new InvalidCalls());

    private LivenessScenarios() {}

    /** Runs a random subset. */
    static void run(List<LivenessScenario> all, World world, Liveness phase) {
        List<LivenessScenario> some =
                all.stream().filter(scenario -> world.numbers().chance(50)).toList();
        for (LivenessScenario scenario : some) {
            scenario.run(world, phase);
            world.hosts().forEach(host -> host.machines().calm()); // cancels faults whose call never came
        }
    }
}
