package io.flotilla.shards.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.Routing;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.machine.Step;
import java.util.concurrent.CompletableFuture;

/**
 * Deletes the old rows of a receiving group's {@code ReleaseLog}, while the local replica leads. A step that is early
 * or late only changes which attempts must be repeated. Thread safe.
 */
final class ReleaseExpiry {
    /** A row outlasts a relay's read and its attempt, with one more timeout for the wait in between. */
    private static final int TIMEOUTS = 3;

    private final long group;
    private final MessageRelay.Context context;
    private final LeaderTask task;

    private volatile long latest;
    /** The fence at the last round. */
    private volatile long noted;

    private volatile long forgotten;

    ReleaseExpiry(long group, MessageRelay.Context context) {
        this.group = group;
        this.context = context;
        this.task = new LeaderTask(context.scheduler(), this::round);
    }

    LeaderTask task() {
        return task;
    }

    void onFence(long fence) {
        if (fence != latest) {
            latest = fence;
            task.wake();
        }
    }

    private CompletableFuture<Long> round() {
        if (latest == forgotten) {
            return completedFuture(LeaderTask.IDLE);
        }
        Receivers receivers = context.receivers().get();
        long expired = noted;
        noted = latest;
        task.holdOff(TIMEOUTS * receivers.timeout().toMillis());
        if (expired == forgotten) {
            return completedFuture(0L);
        }
        return receivers
                .host()
                .propose(group, new Step.ForgetReleases(expired).encode(), receivers.timeout(), Routing.FORWARD)
                .thenApply(any -> {
                    forgotten = expired;
                    return 0L;
                });
    }
}
