package io.flotilla.shards.recording;

import io.flotilla.FlotillaException;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.OutsideLimits;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one call of the application, and turns whatever it returns or throws into a result. Not thread safe. */
final class CallRunner {
    private static final Logger LOG = LoggerFactory.getLogger(CallRunner.class);
    private static final long LOG_EVERY_MS = 10_000;

    /** Application code. It returns an answer. */
    @FunctionalInterface
    interface Call {
        byte[] run() throws Exception;
    }

    private final long group;
    private final CallWatch watch;
    private final RunningCall running;
    private long nextLogMs = Long.MIN_VALUE;
    private long unlogged;

    CallRunner(long group, CallWatch watch, RunningCall running) {
        this.group = group;
        this.watch = watch;
        this.running = running;
    }

    /** Returns the result in its envelope. Throws if the storage has failed. */
    byte[] run(CallWatch.Kind kind, Recorder partition, Call call) {
        long startMs = watch.nowMs();
        running.begin(kind, partition.key(), startMs);
        try {
            byte[] answer = call.run();
            partition.count(answer.length);
            partition.close();
            return Objects.requireNonNull(Envelope.answer(answer));
        } catch (Throwable e) { // user code may throw anything
            partition.close();
            return resultOf(kind, partition.key(), e);
        } finally {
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
            log(kind, key, failure);
        }
        if (isBug) {
            return Envelope.failure("the " + kind.text() + " of key " + RowKeys.describe(key) + " threw "
                    + describe(failure) + "; the leader's log has the stack");
        }
        return LeaderMachine.resultOf((RuntimeException) failure);
    }

    private void log(CallWatch.Kind kind, byte[] key, Throwable failure) {
        unlogged++;
        if (watch.nowMs() < nextLogMs) {
            return;
        }
        nextLogMs = watch.nowMs() + LOG_EVERY_MS;
        long calls = unlogged;
        unlogged = 0;
        String line =
                "a {} of key {} has failed, and changed nothing; group {} has had {} such calls since the last error";
        try {
            LOG.error(line, kind.text(), RowKeys.describe(key), group, calls, failure);
        } catch (RuntimeException | StackOverflowError e) { // the exception's methods are user code
            LOG.error(line, kind.text(), RowKeys.describe(key), group, calls);
        }
    }

    private static String describe(Throwable failure) {
        try {
            return Failures.shorten(failure.toString());
        } catch (RuntimeException | StackOverflowError e) { // the exception's methods are user code
            return failure.getClass().getName();
        }
    }
}
