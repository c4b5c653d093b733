package io.flotilla.rsm;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link CommandBatch} over committed blocks, as a flyweight over their bytes. Reused; owned by the thread that
 * applies entries.
 *
 * <p>A block holds entries of one kind, so blocks without commands are skipped whole.
 */
final class BlockCommands implements CommandBatch, Command {
    private static final long[] NO_RESULTS = {};

    /** Stands for result data that was dropped. */
    private static final byte[] DROPPED = {};

    /** Above this many bytes of result data, the oldest results that no caller waits for are dropped. */
    private static final long MAX_DATA_BYTES = SessionResults.MAX_BYTES / 2;

    /** Data up to this size is never dropped. */
    private static final int SMALL_DATA_BYTES = 256;

    private final EntryCursor cursor = new EntryCursor();
    private List<EntryBlock> blocks = List.of();
    private int nextBlock;
    private long low;
    private long high;
    private int count;
    private long lastCommandIndex;
    private boolean keepResults;
    private boolean inBlock;
    /** The result of the last call of {@link #next}. */
    private boolean onCommand;

    private int applicationVersion;
    /** Null unless the batch has session entries. */
    private @Nullable SessionFilter sessions;
    /** Bytes before the command in each entry of the current block. */
    private int headerLength;

    private boolean inSession;

    /** The group time of the current command; -1 if the state machine does not use group time. */
    private long timeMs = -1;

    private long[] values = NO_RESULTS;
    private byte @Nullable [] @Nullable [] data;
    private ReplicaMachine.@Nullable Results results;
    private long dataBytes;
    /** The position up to which {@link #dropUnwanted} has examined the results. */
    private int examined;

    /** Whether {@link #next} must throw. */
    private boolean withheld;
    /** Whether it has done so. */
    private boolean refused;

    /**
     * Positions the batch before the first command in {@code [from, to)}.
     *
     * @param callers receives the results; null if no caller waits
     * @return the number of commands
     */
    int wrap(
            List<EntryBlock> source,
            long from,
            long to,
            ReplicaMachine.@Nullable Results callers,
            @Nullable SessionFilter filter) {
        boolean keep = callers != null || filter != null;
        results = callers;
        dataBytes = 0;
        examined = 0;
        sessions = filter;
        blocks = source;
        low = from;
        high = to;
        nextBlock = 0;
        count = 0;
        lastCommandIndex = 0;
        inBlock = false;
        onCommand = false;
        keepResults = keep;
        data = null;
        for (int i = 0; i < source.size(); i++) {
            EntryBlock block = source.get(i);
            if (filter != null && !filter.runsAll() && EntryKind.isSession(block.kind())) {
                for (long index = Math.max(block.firstIndex(), from);
                        index <= Math.min(block.lastIndex(), to - 1);
                        index++) {
                    if (filter.shouldRun(index)) {
                        count++;
                        lastCommandIndex = index;
                    }
                }
            } else if (holdsCommands(block)) {
                long last = Math.min(block.lastIndex(), to - 1);
                count += (int) (last - Math.max(block.firstIndex(), from) + 1);
                lastCommandIndex = last;
            }
        }
        if (keep && values.length < to - from) {
            values = new long[(int) (to - from)];
        } else if (keep) {
            Arrays.fill(values, 0, (int) (to - from), 0);
        }
        return count;
    }

    /** Enables group time for this batch. A command without a timestamp inherits the previous time. */
    void startTimeAt(long lastTimeMs) {
        timeMs = lastTimeMs;
    }

    void setApplicationVersion(int version) {
        applicationVersion = version;
    }

    /** Whether {@link #next} was called for this batch. */
    boolean hasBegun() {
        return nextBlock > 0;
    }

    /** Whether the last call of {@link #next} returned true. */
    boolean isOnCommand() {
        return onCommand;
    }

    /** The index of the current command; 0 if there is none. */
    long reachedIndex() {
        return onCommand ? cursor.index() : 0;
    }

    /** Makes {@link #next} throw. Call before the first command is read. */
    void withhold() {
        withheld = true;
        refused = false;
    }

    /** Ends {@link #withhold}, and returns whether {@link #next} was called meanwhile. */
    boolean endWithholding() {
        withheld = false;
        return refused;
    }

    /** Drops the references to the blocks. */
    void release() {
        blocks = List.of();
        cursor.release();
        results = null;
        data = null;
    }

    /** The result value of the command at {@code index}. */
    long value(long index) {
        return values[(int) (index - low)];
    }

    /** The result values of {@code [from, to)}, big endian; null if any result of the batch has data. */
    byte @Nullable [] valuesWithoutData(long from, long to) {
        if (data != null) {
            return null;
        }
        int length = (int) (to - from);
        ByteBuffer bytes = ByteBuffer.allocate(length * Long.BYTES);
        bytes.asLongBuffer().put(values, (int) (from - low), length);
        return bytes.array();
    }

    /** The result data of the command at {@code index}, or null. */
    byte @Nullable [] data(long index) {
        byte[][] all = data;
        return all == null ? null : all[(int) (index - low)];
    }

    /** Whether the data of the result at {@code index} was dropped to save memory. */
    @SuppressWarnings("ReferenceEquality") // DROPPED is a sentinel
    boolean isDropped(long index) {
        return data(index) == DROPPED;
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public long lastIndex() {
        return lastCommandIndex;
    }

    @Override
    public boolean next() {
        onCommand = advance();
        return onCommand;
    }

    /** See {@link ReplicaMachine#readingIndex}. */
    long cursorIndex() {
        return cursor.index();
    }

    private boolean advance() {
        while (true) {
            while (inBlock && cursor.next()) {
                long index = cursor.index();
                if (index >= high) {
                    return false;
                }
                if (index >= low && (!inSession || (sessions != null && sessions.shouldRun(index)))) {
                    // The timestamp overrides the stored time, which differs between replicas that got their timed
                    // state machine at different log indexes.
                    if (timeMs >= 0 && cursor.timestampMs() >= 0) {
                        timeMs = cursor.timestampMs();
                    }
                    return true;
                }
            }
            if (withheld) {
                refused = true;
                throw new IllegalStateException("update has skipped an earlier batch, so it cannot read this one");
            }
            if (nextBlock >= blocks.size()) {
                return false;
            }
            EntryBlock block = blocks.get(nextBlock++);
            inBlock = holdsCommands(block);
            if (inBlock) {
                cursor.wrap(block);
                inSession = EntryKind.isSession(block.kind());
                headerLength = inSession && !block.isPacked() ? SessionEntry.HEADER_LENGTH : 0;
            }
        }
    }

    @Override
    public Command command() {
        return this;
    }

    @Override
    public void result(long value) {
        if (keepResults) {
            values[(int) (cursor.index() - low)] = value;
        }
    }

    @Override
    public void result(Result result) {
        if (!keepResults) {
            return;
        }
        values[(int) (cursor.index() - low)] = result.value();
        byte[] bytes = result.data();
        if (bytes != null) {
            byte @Nullable [][] all = data;
            if (all == null) {
                all = new byte @Nullable [(int) (high - low)][];
                data = all;
            }
            int position = (int) (cursor.index() - low);
            all[position] = bytes.clone(); // the state machine may reuse its array for the next command
            dataBytes += bytes.length;
            dropUnwanted(all, position);
        }
    }

    /** Drops the oldest result data that no caller waits for. The newest results stay, for the session cache. */
    private void dropUnwanted(byte[] @Nullable [] all, int newest) {
        for (; dataBytes > MAX_DATA_BYTES && examined < newest; examined++) {
            byte[] bytes = all[examined];
            if (bytes != null) {
                dataBytes -= bytes.length;
                boolean keep =
                        bytes.length <= SMALL_DATA_BYTES || (results != null && results.isAwaited(low + examined));
                all[examined] = keep ? bytes : DROPPED;
            }
        }
    }

    @Override
    public long index() {
        return cursor.index();
    }

    @Override
    public long term() {
        return blocks.get(nextBlock - 1).term();
    }

    @Override
    public long timeMs() {
        return Math.max(0, timeMs);
    }

    @Override
    public int applicationVersion() {
        return applicationVersion;
    }

    @Override
    public DirectBuffer buffer() {
        return cursor.buffer();
    }

    @Override
    public int offset() {
        return cursor.payloadOffset() + headerLength;
    }

    @Override
    public int length() {
        return cursor.contentLength() - headerLength;
    }

    private static boolean holdsCommands(EntryBlock block) {
        byte kind = block.kind();
        if (!EntryKind.isKnown(kind)) {
            throw new IllegalStateException(block + " holds entries of kind " + kind
                    + ", which this release does not support; upgrade to the leader's release");
        }
        return EntryKind.isCommand(kind) || EntryKind.isSession(kind) || kind == EntryKind.TIMER;
    }
}
