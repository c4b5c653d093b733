package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.OutsideLimits;
import java.util.Objects;

/** Runs one call of the application, and turns whatever it returns or throws into a result. Not thread safe. */
final class CallRunner {
    /** Application code. It returns an answer. */
    @FunctionalInterface
    interface Call {
        byte[] run() throws Exception;
    }

    private final CallWatch watch;
    private final RunningCall running;
    private final FailureLog failures;

    CallRunner(long group, CallWatch watch, RunningCall running) {
        this.failures = new FailureLog(group, watch::nowMs);
        this.watch = watch;
        this.running = running;
    }

    /** Returns the result in its envelope. Throws if the storage has failed. */
    byte[] run(CallWatch.Kind kind, Recorder partition, Call call) {
        long startMs = watch.nowMs();
        running.begin(kind, partition.key(), startMs);
        HandlerThread thread = HandlerThread.enter(partition.key());
        try {
            byte[] answer = call.run();
            partition.count(answer.length);
            partition.close();
            return Objects.requireNonNull(Envelope.answer(answer));
        } catch (Throwable e) { // user code may throw anything
            partition.close();
            return resultOf(kind, partition.key(), e);
        } finally {
            thread.leave();
            running.end();
            watch.end(kind, partition.key(), startMs);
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
