package io.flotilla.shards.partition;

import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.statemachine.Result;
import org.jspecify.annotations.Nullable;

/** How an entry gets the effects of the application: by running it, or from the leader's recordings. */
public interface Calls {
    CallWatch watch();

    /** Applies a user's command. Returns the result in its envelope; null if the command must wait. */
    @Nullable
    Result update(Scope scope, Envelope.Header header, long hash, byte[] payload);

    /** Applies a message, which has this position in its {@link Delivery}. */
    Delivery.Verdict receive(Scope scope, long hash, Delivery.Item message, int position);

    /**
     * Turns a refused message into a release record, and gives the message to its sender. The partition keeps the
     * message unless the application handles it. If that call must wait, the message stays pending, and its refusal
     * comes again.
     *
     * @param position of its settlement in the entry
     */
    void giveBack(Scope scope, byte[] row, byte[] value, String reason, int position);
}
