package io.flotilla.shards.host;

import io.flotilla.NodeHost;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.machine.LeaderTask;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps a replica from leading once its data has shown the other kind of application. Thread safe.
 *
 * <p>Such a server can join with an empty disk. It then leads only while no other server can.
 */
public final class WrongBuild {
    /** Ends the retries for a replica that has stopped, or whose service is closed. */
    private static final long GIVE_UP_MS = 60_000;

    private final ShardScheduler scheduler;
    private final LeaderTask declining;
    private volatile String problem = "";

    /** @param host throws while the host is not open */
    public WrongBuild(long group, ShardScheduler scheduler, Supplier<NodeHost> host) {
        this.scheduler = scheduler;
        // The task repeats the call until the replica has started.
        this.declining = new LeaderTask(scheduler, () -> {
            host.get().hooks().declineLeadership(group);
            return CompletableFuture.completedFuture(LeaderTask.IDLE);
        });
    }

    void onFound(String description) {
        if (problem.isEmpty()) {
            problem = description;
            declining.start();
            scheduler.schedule(GIVE_UP_MS, declining::stop);
        }
    }

    /** Empty if the build fits the data. */
    String problem() {
        return problem;
    }
}
