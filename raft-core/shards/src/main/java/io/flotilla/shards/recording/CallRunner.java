package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.OutsideLimits;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Runs the calls that change one group's keys, and turns whatever each returns or throws into a result. */
final class CallRunner {
    /** Application code. It returns an answer. */
    @FunctionalInterface
    interface Call {
        byte[] run(Recorder partition) throws Exception;
    }

    /** Unwinds a thread that its group has left behind. That thread must not touch the batch or the overlay. */
    static final class Detached extends RuntimeException {
        private static final long serialVersionUID = 1;

        Detached() {
            super("the batch has ended without this call", null, false, false);
        }
    }

    private final long group;
    private final CallWatch watch;
    private final HandlerHost host;
    private final SlowCalls slowCalls;
    private final FinishedCalls finished;
    private final FailureLog failures;

    CallRunner(long group, CallWatch watch, HandlerHost host, FinishedCalls finished) {
        this.group = group;
        this.watch = watch;
        this.host = host;
        this.slowCalls = host.slowCalls();
        this.finished = finished;
        this.failures = new FailureLog(group, watch::nowMs);
    }

    /**
     * Returns the result in its envelope; a refusal if the call is left to a newer build. Throws if the storage has
     * failed.
     *
     * @param endBatch ends the batch without this call, on another thread; this method then throws {@link Detached}
     */
    byte[] run(FinishedCalls.Input input, Recorder partition, Call call, Runnable endBatch) {
        RunningCall running =
                new RunningCall(group, input.kind(), input.key(), watch.nowMs(), partition.view(), endBatch);
        byte[] result = null;
        RuntimeException storageFailure = null;
        boolean isDetached;
        try {
            slowCalls.add(running);
            result = runHandler(input.kind(), partition, call);
        } catch (RuntimeException e) {
            storageFailure = e;
        } finally {
            isDetached = running.end();
            release(
                    running,
                    isDetached && result != null ? new FinishedCalls.Finished(input, partition, result) : null);
        }
        if (isDetached) {
            throw new Detached();
        } else if (storageFailure != null) {
            throw storageFailure;
        }
        return Objects.requireNonNull(result);
    }

    /** The result is stored before the key is free, so that no other call comes between. */
    private void release(RunningCall running, FinishedCalls.@Nullable Finished result) {
        try {
            if (result != null) {
                finished.add(result, watch.nowMs() - running.startMs);
            }
        } finally {
            slowCalls.remove(running);
        }
        // The sender's next attempt may be far away. After a failure, only the sender knows when to try again.
        Delivery redelivery = result != null && Envelope.isFinal(result.result())
                ? result.input().redelivery()
                : null;
        if (redelivery != null) {
            host.proposer().accept(redelivery);
        }
        if (running.isDetached()) {
            watch.endDetached(running.kind, running.key, running.startMs);
        } else {
            watch.end(running.kind, running.key, running.startMs);
        }
    }

    private byte[] runHandler(CallWatch.Kind kind, Recorder partition, Call call) {
        HandlerThread thread = HandlerThread.enter(partition.key(), host.reachesOwnService(), host.mustWait());
        try {
            thread.requireOwnCall(Set.of());
            byte[] answer = call.run(partition);
            partition.count(answer.length);
            partition.close();
            return Objects.requireNonNull(thread.mustWait() ? Envelope.refusal() : Envelope.answer(answer));
        } catch (Throwable e) { // user code may throw anything
            partition.close();
            return thread.mustWait() ? Envelope.refusal() : resultOf(kind, partition.key(), e);
        } finally {
            thread.leave();
        }
    }

    private byte[] resultOf(CallWatch.Kind kind, byte[] key, Throwable failure) {
        if (failure instanceof FlotillaException.Rejected rejection) {
            return Envelope.rejection(rejection);
        }
        boolean isBug = !(failure instanceof OutsideLimits || failure instanceof FlotillaException.Unsupported);
        if (isBug || kind != CallWatch.Kind.COMMAND) { // no caller learns of those
            failures.log(kind, key, failure);
        }
        if (isBug) {
            return Envelope.failure("the " + kind.text() + " of key " + RowKeys.describe(key) + " threw "
                    + describe(failure) + "; the leader's log has the stack");
        }
        return LeaderMachine.resultOf((RuntimeException) failure);
    }

    private static String describe(Throwable failure) {
        try {
            return Failures.shorten(failure.toString());
        } catch (RuntimeException | StackOverflowError e) { // the exception's methods are user code
            return failure.getClass().getName();
        }
    }
}
