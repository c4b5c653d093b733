package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.Reads;
import io.flotilla.codec.LogFetch;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.replica.Divergence;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.CancellingFuture;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.Futures;
import io.flotilla.request.ReadRequest;
import io.flotilla.rsm.RunReader;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** Implements {@link Reads}. */
public final class HostReads implements Reads {
    private static final int MAX_LOG_BYTES = 64 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    private final RequestIntake requests;
    private final GroupCalls calls;
    private final LogDb store;
    private final LogPositions positions;
    private final Subscriptions subscriptions;

    /** The methods of {@link Reads} that the package {@code subscription} implements. */
    public interface Subscriptions {
        Flow.Publisher<LogEntry> subscribe(long groupId, LogPosition from);

        CompletableFuture<LogPosition> endPosition(long groupId, Duration timeout);
    }

    public HostReads(
            RequestIntake requests,
            GroupCalls calls,
            LogDb store,
            LogPositions positions,
            Subscriptions subscriptions) {
        this.positions = positions;
        this.requests = requests;
        this.calls = calls;
        this.store = store;
        this.subscriptions = subscriptions;
    }

    @Override
    public CompletableFuture<@Nullable Object> withLease(long groupId, Object query, Duration timeout) {
        return calls.read(groupId, query, ReadRequest.LEASE, timeout);
    }

    @Override
    public CompletableFuture<@Nullable Object> onLeader(long groupId, byte[] query, Duration timeout) {
        return calls.readOnLeader(groupId, query, false, timeout);
    }

    /** The result of a read whose state machine must answer with bytes. */
    public static CompletableFuture<byte @Nullable []> asBytes(CompletableFuture<@Nullable Object> read) {
        return CancellingFuture.of(read, Futures.<@Nullable Object, byte @Nullable []>map(read, answer -> {
            if (answer != null && !(answer instanceof byte[])) {
                throw new FlotillaException.LookupFailed(new IllegalArgumentException(
                        "it returned a " + answer.getClass().getName() + "; this query needs a byte[]"));
            }
            return (byte[]) answer;
        }));
    }

    @Override
    public boolean hasActiveVoter(long groupId) {
        return requests.hasActiveVoter(groupId);
    }

    @Override
    public CompletableFuture<@Nullable Object> atIndex(long groupId, long index, Object query, Duration timeout) {
        return index < 0
                ? CompletableFuture.failedFuture(
                        new FlotillaException.InvalidRequest("index must be at least 0, not " + index))
                : calls.read(groupId, query, index, timeout);
    }

    @Override
    public @Nullable Object stale(long groupId, Object query) {
        Objects.requireNonNull(query, "query");
        ReplicaHandle handle = requests.requireFullReplica(groupId);
        if (handle.isStuck()) {
            throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, handle.statusText(), null);
        }
        if (handle.isDivergent()) {
            throw Divergence.refusal(handle.key());
        }
        try {
            return handle.machine().lookup(query, handle.machine()::isClosed);
        } catch (FlotillaException e) {
            throw handle.machine().isClosed() ? handle.lookupFailure(e) : e;
        } catch (Throwable e) { // user code may throw anything
            throw handle.lookupFailure(e);
        }
    }

    @Override
    public List<LogEntry> log(long groupId, long fromIndex, int maxBytes) {
        EngineThreads.requireNonEngineThread("Reads.log");
        if (fromIndex < 1 || maxBytes < 1 || maxBytes > MAX_LOG_BYTES) {
            throw new FlotillaException.InvalidRequest("fromIndex must be at least 1 and maxBytes 1 to " + MAX_LOG_BYTES
                    + ", not " + fromIndex + " and " + maxBytes);
        }
        ReplicaHandle handle = requests.requireFullReplica(groupId);
        long high = handle.machine().appliedIndex() + 1;
        List<LogEntry> entries = List.of();
        if (fromIndex >= handle.firstIndex()) {
            LogPosition from = positions.at(handle, fromIndex);
            if (fromIndex >= high || from == null) {
                return List.of();
            }
            try {
                List<EntryBlock> blocks = store.read(handle.key(), fromIndex, high, maxBytes);
                if (!blocks.isEmpty() && EntryKind.isTail(blocks.get(0).kind())) {
                    EntryBlock joined = new RunReader(store, handle.key(), List.of()).join(blocks.get(0));
                    blocks = joined == null ? List.of() : List.of(joined);
                }
                entries = entries(blocks, from, high, maxBytes);
            } catch (LogDbException | CorruptBlockException e) {
                throw new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED, handle.key() + " cannot read its log: " + e.getMessage(), e);
            }
        }
        if (entries.isEmpty()) {
            throw new FlotillaException.LogCompacted(
                    groupId,
                    fromIndex,
                    Math.max(fromIndex + 1, requests.requireMember(groupId).firstIndex()));
        }
        return entries;
    }

    /**
     * Copies the entries {@code [from, high)}, up to {@code maxBytes} as in {@link Reads#log}. Stops before the tail of
     * a large command.
     */
    public static List<LogEntry> entries(List<EntryBlock> blocks, LogPosition from, long high, int maxBytes) {
        List<LogEntry> entries = new ArrayList<>();
        EntryCursor cursor = new EntryCursor();
        long bytes = 0;
        for (EntryBlock stored : blocks) {
            if (EntryKind.isTail(stored.kind())) {
                break;
            }
            EntryBlock block = stored.decompress();
            cursor.wrap(block);
            while (cursor.next() && cursor.index() < high) {
                if (cursor.index() < from.nextIndex()) {
                    continue;
                }
                LogEntry entry = entry(block, cursor, LogFetch.withIndex(from, cursor.index() + 1));
                bytes += sizeOf(entry);
                if (bytes > maxBytes && !entries.isEmpty()) {
                    return entries;
                }
                entries.add(entry);
            }
        }
        return entries;
    }

    /** The bytes that an entry counts against {@code maxBytes}. */
    public static int sizeOf(LogEntry entry) {
        return ENTRY_OVERHEAD_BYTES + entry.command().length;
    }

    private static LogEntry entry(EntryBlock block, EntryCursor cursor, LogPosition next) {
        byte[] bytes = block.bytes();
        int start = cursor.payloadOffset();
        int end = start + cursor.contentLength();
        if (EntryKind.isCommand(cursor.kind())) {
            return new LogEntry(
                    cursor.index(),
                    block.term(),
                    LogEntry.Type.COMMAND,
                    Arrays.copyOfRange(bytes, start, end),
                    0,
                    0,
                    next);
        }
        if (EntryKind.isSession(cursor.kind())
                && SessionEntry.operation(bytes, start, end - start) == SessionEntry.COMMAND) {
            return new LogEntry(
                    cursor.index(),
                    block.term(),
                    LogEntry.Type.SESSION_COMMAND,
                    Arrays.copyOfRange(bytes, start + SessionEntry.HEADER_LENGTH, end),
                    SessionEntry.sessionId(bytes, start),
                    SessionEntry.sequence(bytes, start),
                    next);
        }
        LogEntry.Type type = cursor.kind() == EntryKind.MEMBERSHIP ? LogEntry.Type.MEMBERSHIP : LogEntry.Type.INTERNAL;
        return new LogEntry(cursor.index(), block.term(), type, new byte[0], 0, 0, next);
    }

    @Override
    public CompletableFuture<@Nullable Object> linearizable(long groupId, Object query, Duration timeout) {
        return calls.read(groupId, query, ReadRequest.READ_INDEX, timeout);
    }

    @Override
    public Flow.Publisher<LogEntry> subscribe(long groupId, LogPosition from) {
        return subscriptions.subscribe(groupId, Objects.requireNonNull(from, "from"));
    }

    @Override
    public CompletableFuture<LogPosition> endPosition(long groupId, Duration timeout) {
        return subscriptions.endPosition(groupId, timeout);
    }
}
