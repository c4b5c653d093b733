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
     * Returns the batch that starts at {@code fromIndex}; an empty one if that entry has not been applied, or
     * exceeds {@code maxBytes}.
     *
     * @throws FlotillaException.Unavailable if the log cannot be read
     */
    LogFetch.Batch read(ReplicaHandle replica, long fromIndex, int maxBytes) {
        long high = replica.machine().appliedIndex() + 1;
        if (fromIndex >= high) {
            return batch(replica, fromIndex, 0, List.of());
        }
        List<LogEntry> entries = readEntries(replica, fromIndex, high, Math.min(maxBytes, BATCH_BYTES));
        if (!entries.isEmpty() && HostReads.sizeOf(entries.get(0)) > maxBytes) {
            return batch(replica, fromIndex, nextBytes(entries, high - fromIndex), List.of());
        }
        List<LogEntry> commands = new ArrayList<>();
        long nextIndex = fromIndex;
        for (LogEntry entry : entries) {
            SkippedEntries.Status status = statusOf(entry, replica.machine().skippedEntries());
            if (status == SkippedEntries.Status.UNKNOWN) {
                break;
            }
            if (status == SkippedEntries.Status.EXECUTED) {
                commands.add(entry);
            }
            nextIndex = entry.index() + 1;
        }
        return nextIndex > fromIndex
                ? batch(replica, nextIndex, nextBytes(entries, high - nextIndex), commands)
                : compacted(replica, fromIndex);
    }

    /** Estimates the size of the next batch from the entries just read. It allows for entries of twice their size. */
    private static int nextBytes(List<LogEntry> sample, long remainingEntries) {
        if (remainingEntries == 0) {
            return 0;
        }
        int average = sample.stream().mapToInt(HostReads::sizeOf).sum() / sample.size();
        return (int) Math.max(average, Math.min(BATCH_BYTES, 2 * remainingEntries * average));
    }

    private List<LogEntry> readEntries(ReplicaHandle replica, long low, long high, int maxBytes) {
        if (low < replica.firstIndex()) {
            return List.of();
        }
        try {
            return HostReads.entries(store.read(replica.key(), low, high, maxBytes), low, high, maxBytes);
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

    private static LogFetch.Batch batch(ReplicaHandle replica, long nextIndex, int nextBytes, List<LogEntry> commands) {
        return new LogFetch.Batch(
                replica.groupUid(),
                nextIndex,
                nextBytes,
                false,
                replica.leader().hostId(),
                commands);
    }

    private static LogFetch.Batch compacted(ReplicaHandle replica, long fromIndex) {
        SkippedEntries skipped = replica.machine().skippedEntries();
        long first = Math.max(replica.firstIndex(), skipped == null ? 0 : skipped.firstKnownIndex());
        return new LogFetch.Batch(replica.groupUid(), Math.max(first, fromIndex + 1), 0, true, "", List.of());
    }
}
