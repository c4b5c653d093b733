package io.flotilla.spi;

import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The contents of one log store commit. A step worker fills the batch and passes ownership to the log writer, which
 * returns it once it is durable. Each group's writes are in writeId order.
 */
public final class WriteBatch {
    /** Replaces the metadata record with this key, or deletes it if {@code value} is null. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record RecordWrite(String key, byte @Nullable [] value) {}

    private final List<LogWrite> writes = new ArrayList<>();
    private final List<RecordWrite> records = new ArrayList<>();
    private final List<ReplicaKey> removals = new ArrayList<>();

    /** Log writes, in order. */
    public List<LogWrite> writes() {
        return writes;
    }

    /** Metadata record writes (host and group identities, peers' store incarnations), in order. */
    public List<RecordWrite> records() {
        return records;
    }

    /**
     * Replicas whose logs are deleted before this batch's writes are applied. Their earlier writes must be dropped from
     * {@link #writes}, which {@link #remove} does.
     */
    public List<ReplicaKey> removals() {
        return removals;
    }

    /** Deletes a replica's stored log and its writes in this batch so far. Later writes start a new log. */
    public void remove(ReplicaKey key) {
        writes.removeIf(write -> write.key().equals(key));
        removals.add(key);
    }

    /** True if there is nothing to save. */
    public boolean isEmpty() {
        return writes.isEmpty() && records.isEmpty() && removals.isEmpty();
    }

    /** Appends {@code later}. Saving the merged batch has the same effect as saving both in order. */
    public void addAll(WriteBatch later) {
        for (int i = 0; i < later.removals.size(); i++) {
            remove(later.removals.get(i));
        }
        for (int i = 0; i < later.writes.size(); i++) {
            writes.add(later.writes.get(i)); // addAll would copy the elements twice
        }
        records.addAll(later.records);
    }

    /** Empties the batch for reuse. */
    public void clear() {
        writes.clear();
        records.clear();
        removals.clear();
    }
}
