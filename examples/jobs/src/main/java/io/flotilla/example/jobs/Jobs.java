package io.flotilla.example.jobs;

import io.flotilla.GroupClient;
import io.flotilla.NodeHost;
import io.flotilla.example.jobs.JobQueue.Change;
import io.flotilla.example.jobs.JobQueue.Reply;
import io.flotilla.statemachine.StateMachineFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The queue of one tenant, on any host. The tenant is a group. Thread safe; futures fail as those of {@link NodeHost}
 * do.
 */
public final class Jobs {
    /** The factory for the host's resolver. */
    public static final StateMachineFactory QUEUES = StateMachineFactory.inMemory((group, replica) -> new JobQueue());

    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final long MIN_PAUSE_MS = 20;

    private final GroupClient<Change, String, Reply> queue;

    public Jobs(NodeHost host, long tenant) {
        queue = GroupClient.of(host, tenant, JobQueue.CODEC);
    }

    /** Adds a job of up to 65,535 bytes, and returns its id. */
    public CompletableFuture<Long> enqueue(String payload) {
        return queue.proposeExactlyOnce(new Change(JobQueue.ENQUEUE, 0, payload), TIMEOUT)
                .thenApply(GroupClient.Applied::index);
    }

    /**
     * Takes the oldest visible job and hides it for {@code visibilityMs}, at least 1. Waits up to {@code waitMs} for
     * one.
     */
    public CompletableFuture<Optional<Job>> claim(int visibilityMs, long waitMs) {
        long startNs = System.nanoTime();
        LongSupplier leftMs = () -> waitMs - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
        var claim = new Change(JobQueue.CLAIM, Math.max(1, visibilityMs), "");
        return queue.proposeExactlyOnce(claim, TIMEOUT).thenCompose(applied -> {
            Optional<Job> job = Optional.of(applied.result().job()).filter(found -> !found.equals(JobQueue.NO_JOB));
            if (job.isPresent() || leftMs.getAsLong() <= 0) {
                return CompletableFuture.completedFuture(job);
            }
            var enqueued = new CompletableFuture<Boolean>();
            // After a failure, the pause below ends the wait.
            var unused = queue.positionAfter(applied, TIMEOUT)
                    .thenAccept(from -> queue.subscribe(from).subscribe(new EnqueueWatch(enqueued)));
            long pauseMs = Math.min(
                    leftMs.getAsLong(), Math.max(MIN_PAUSE_MS, applied.result().number()));
            return enqueued.completeOnTimeout(false, pauseMs, TimeUnit.MILLISECONDS)
                    .thenCompose(woken -> claim(visibilityMs, leftMs.getAsLong()));
        });
    }

    /** Deletes a job. Idempotent. */
    public CompletableFuture<?> complete(long jobId) {
        return queue.proposeExactlyOnce(new Change(JobQueue.COMPLETE, jobId, ""), TIMEOUT);
    }

    /** Counts the visible and hidden jobs. */
    public CompletableFuture<Long> size() {
        return queue.read("", TIMEOUT).thenApply(Reply::number);
    }

    private record EnqueueWatch(CompletableFuture<Boolean> enqueued)
            implements Flow.Subscriber<GroupClient.Executed<Change>> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            var unused = enqueued.thenRun(subscription::cancel);
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(GroupClient.Executed<Change> executed) {
            if (executed.command().kind() == JobQueue.ENQUEUE) {
                enqueued.complete(true);
            }
        }

        @Override
        public void onError(Throwable cause) {
            enqueued.complete(false); // the next claim finds a missed job, or reports the error
        }

        @Override
        public void onComplete() {}
    }
}
