package io.flotilla.sim.peace;

import io.flotilla.sim.World;
import java.util.List;

/** All liveness scenarios, in the order in which they run. Each seed draws some from each list. */
final class Trials {
    /** Faults of hosts and connections. */
    static final List<Trial> OF_HOSTS = List.of(
            new ConnectionBreaks(),
            new LeaderStops(),
            new StopBehindWrites(),
            new ProcessBeginsAnew(),
            new GroupIsHandedOver(),
            new CommitIsTold(),
            new ReadsFollowWrites(),
            new TooMuchAtOnce(),
            new StoreIsSlow(),
            new StoreHangs(),
            new HostCloses(),
            new CloseBehindOrders(),
            new LogsForget(),
            new SavesShortenLogs(),
            new NothingToDo());

    /** Faults of user code. */
    static final List<Trial> OF_USERS = List.of(
            new MachineHangs(),
            new SyncHangs(),
            new MachineProtests(),
            new MachineBreaks(),
            new MachineOutlivesHost(),
            new FoolishCalls());

    private Trials() {}

    /** Runs a random subset. */
    static void run(List<Trial> all, World world, Liveness peace) {
        List<Trial> some =
                all.stream().filter(trial -> world.numbers().chance(50)).toList();
        for (Trial trial : some) {
            trial.run(world, peace);
            world.hosts().forEach(host -> host.machines().calm()); // cancels faults whose call never came
        }
    }
}
