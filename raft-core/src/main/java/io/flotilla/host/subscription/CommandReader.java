package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.Outcome;
import io.flotilla.codec.LogFetch;
import io.flotilla.host.HostReads;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.rsm.SkippedEntries;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the executed commands of a local replica from the log store. Blocks. */
record CommandReader(LogDb store) {
    private static final int BATCH_BYTES = 256 << 10;

    /**
     * Returns the batch that starts at {@code fromIndex}; an empty one if that entry has not been applied.
     *
     * @throws FlotillaException.Unavailable if the log cannot be read
     */
    LogFetch.Batch read(ReplicaHandle replica, long fromIndex) {
        long high = replica.machine().appliedIndex() + 1;
        if (fromIndex >= high) {
            return batch(replica, fromIndex, List.of());
        }
        List<LogEntry> commands = new ArrayList<>();
        long nextIndex = fromIndex;
        for (LogEntry entry : readEntries(replica, fromIndex, high)) {
            SkippedEntries.Status status = statusOf(entry, replica.machine().skippedEntries());
            if (status == SkippedEntries.Status.UNKNOWN) {
                break;
            }
            if (status == SkippedEntries.Status.EXECUTED) {
                commands.add(entry);
            }
            nextIndex = entry.index() + 1;
        }
        return nextIndex > fromIndex ? batch(replica, nextIndex, commands) : compacted(replica, fromIndex);
    }

    private List<LogEntry> readEntries(ReplicaHandle replica, long low, long high) {
        if (low < replica.firstIndex()) {
            return List.of();
        }
        try {
            return HostReads.entries(store.read(replica.key(), low, high, BATCH_BYTES), low, high, BATCH_BYTES);
        } catch (LogDbException | RuntimeException e) { // one damaged log must not stop the other subscriptions
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, replica.key() + " cannot read its log: " + e.getMessage(), e);
        }
    }

    private static SkippedEntries.Status statusOf(LogEntry entry, @Nullable SkippedEntries skipped) {
        return switch (entry.type()) {
            case COMMAND -> SkippedEntries.Status.EXECUTED;
            case SESSION_COMMAND -> skipped == null ? SkippedEntries.Status.UNKNOWN : skipped.statusOf(entry.index());
            case MEMBERSHIP, INTERNAL -> SkippedEntries.Status.SKIPPED;
        };
    }

    private static LogFetch.Batch batch(ReplicaHandle replica, long nextIndex, List<LogEntry> commands) {
        return new LogFetch.Batch(
                replica.groupUid(), nextIndex, false, replica.leader().hostId(), commands);
    }

    private static LogFetch.Batch compacted(ReplicaHandle replica, long fromIndex) {
        SkippedEntries skipped = replica.machine().skippedEntries();
        long first = Math.max(replica.firstIndex(), skipped == null ? 0 : skipped.firstKnownIndex());
        return new LogFetch.Batch(replica.groupUid(), Math.max(first, fromIndex + 1), true, "", List.of());
    }
}
