package io.flotilla.shards.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.Routing;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.partition.ParkedMessages;
import io.flotilla.shards.partition.UnhandledReturns;
import io.flotilla.shards.recording.LeaderMachine;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The leader task that gives a group's {@link UnhandledReturns} to this build's handlers. It passes over them again
 * until none is left, because a handler can fail or be slow. Thread safe.
 */
public final class KeptReturns {
    /** Shorter than the time for which the result of a slow handler is kept. */
    private static final long PASS_PAUSE_MS = 500;

    private final long group;
    private final MessageRelay.Context context;
    private final ParkedMessages parked;
    private final LeaderTask task;

    // Only the rounds use these. They stay valid when the leadership changes.
    private byte[] position = {};
    private byte @Nullable [] firstOpen;

    public KeptReturns(long group, MessageRelay.Context context, ParkedMessages parked) {
        this.group = group;
        this.context = context;
        this.parked = parked;
        this.task = new LeaderTask(context.scheduler(), this::round);
    }

    public LeaderTask task() {
        return task;
    }

    public void start() {
        if (context.checker() instanceof LeaderMachine) {
            task.start();
        }
    }

    private CompletableFuture<Long> round() {
        Receivers receivers = context.receivers().get();
        UnhandledReturns query = new UnhandledReturns(position, ((LeaderMachine) context.checker())::takesBack, parked);
        return receivers
                .host()
                .reads()
                .linearizable(group, query, receivers.timeout())
                .thenCompose(answer -> {
                    if (!(answer instanceof UnhandledReturns.Page page)) {
                        throw Failures.retryLater("group " + group + " waits for a backup or a reconciliation");
                    }
                    return page.due().isEmpty()
                            ? completedFuture(advance(page))
                            : receivers
                                    .host()
                                    .propose(group, Settlement.encode(page.due()), receivers.timeout(), Routing.FORWARD)
                                    .thenApply(result -> ShardCalls.open(group, result.data()))
                                    .thenApply(any -> advance(page));
                });
    }

    /** Returns the pause until the next round. */
    private long advance(UnhandledReturns.Page page) {
        byte[] open = firstOpen != null ? firstOpen : page.firstOpen();
        if (!page.isLast() || open == null) {
            position = page.next();
            firstOpen = open;
            return page.isLast() ? LeaderTask.IDLE : 0;
        }
        position = open;
        firstOpen = null;
        task.holdOff(PASS_PAUSE_MS);
        return PASS_PAUSE_MS;
    }
}
