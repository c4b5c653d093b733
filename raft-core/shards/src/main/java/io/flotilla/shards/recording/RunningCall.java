package io.flotilla.shards.recording;

import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.partition.CallWatch;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The call that a group's leader is running, so that status can name a key that hangs. Thread safe. */
public final class RunningCall {
    private static final long HUNG_MS = 5_000;

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Call(CallWatch.Kind kind, byte[] key, long startMs) {}

    private final LongSupplier clockMs;
    private volatile @Nullable Call running;

    public RunningCall(LongSupplier clockMs) {
        this.clockMs = clockMs;
    }

    /** Describes a call that has not returned for seconds; empty if there is none. */
    public String problem() {
        Call call = running;
        long ms = call == null ? 0 : clockMs.getAsLong() - call.startMs;
        return call == null || ms < HUNG_MS
                ? ""
                : "a " + call.kind.text() + " of key " + RowKeys.describe(call.key) + " has run for " + ms / 1_000
                        + " s, and all keys of the group wait; a thread dump shows where. Deploy a build that"
                        + " fixes the handler, or throws for this key, and restart the servers";
    }

    void begin(CallWatch.Kind kind, byte[] key, long startMs) {
        running = new Call(kind, key, startMs);
    }

    void end() {
        running = null;
    }
}
