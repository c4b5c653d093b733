package io.flotilla.shards.recording;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.statemachine.managed.LookupHold;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The store as one handler reads it. Another thread can revoke it, which frees the snapshot. The lock makes that wait
 * for a read in progress, so no read reaches a closed database.
 */
final class RevocableView implements ReadView {
    private final ReadView store;
    /** Null once the call has ended or the view is revoked. */
    private @Nullable LookupHold hold = LookupHold.innermost();

    private boolean revoked;

    /** Call it on the thread of the lookup. */
    RevocableView(ReadView store) {
        this.store = store;
    }

    @Override
    public synchronized byte @Nullable [] get(byte[] key) {
        return validStore().get(key);
    }

    @Override
    public synchronized List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        return validStore().scan(from, to, limit);
    }

    @Override
    public synchronized void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
        validStore().scan(from, to, visitor);
    }

    @Override
    public synchronized void scanBackward(byte[] from, byte @Nullable [] to, Visitor visitor) {
        validStore().scanBackward(from, to, visitor);
    }

    /** Does nothing after {@link #onCallEnded}. It may close the state machine, and so may block. */
    synchronized void revoke() throws Exception {
        LookupHold held = hold;
        if (held != null) {
            hold = null;
            revoked = true;
            held.revoke();
        }
    }

    /** The lookup reads the store directly from now on, so nothing may be revoked any more. */
    synchronized void onCallEnded() {
        hold = null;
    }

    private ReadView validStore() {
        if (revoked) {
            throw new IllegalStateException("the handler has lost its snapshot, because it has run for over "
                    + SlowCalls.HUNG_MS / 1_000 + " s or its replica has stopped; this run is discarded");
        }
        return store;
    }
}
