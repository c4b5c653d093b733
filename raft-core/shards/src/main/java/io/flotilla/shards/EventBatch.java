package io.flotilla.shards;

import io.flotilla.ClusterId;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * What one call of an {@link EventSink} delivers.
 *
 * @param events 1 to 1,000 events of one group, with about 512 KiB at most. Those of a key are in the order in which
 *     they were emitted
 * @param cluster the cluster that delivers them, which changes with a restore or a recovery; empty on a bare host
 * @param shards calls this service, for example to pass an event on to another key. Its commands are checked, but not
 *     its access. They may use half of the reserve of a nearly full disk
 * @param cancellation see {@link #isCancelled}
 */
public record EventBatch(List<Event> events, Optional<ClusterId> cluster, Shards shards, BooleanSupplier cancellation) {
    public EventBatch {
        events = List.copyOf(events);
    }

    /** A batch that is never cancelled. */
    public EventBatch(List<Event> events, Optional<ClusterId> cluster, Shards shards) {
        this(events, cluster, shards, () -> false);
    }

    /**
     * Whether the batch was given up: after its timeout, a change of leader, or a move of one of its keys. Another call
     * then delivers its events, even if this one succeeds, so start no further one. Does not block.
     */
    public boolean isCancelled() {
        return cancellation.getAsBoolean();
    }
}
