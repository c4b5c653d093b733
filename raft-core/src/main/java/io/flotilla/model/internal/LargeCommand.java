package io.flotilla.model.internal;

import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Cuts a command that is too large for one entry into a <i>run</i> of adjacent entries, and joins them again. Each
 * entry has a block to itself. Numbers are little endian.
 *
 * <pre>
 * part, kind 4                         tail: the command's kind + 8
 *   0  i32  entries after this part      0    the session header, if the command has one
 *   4  i32  offset in the payload        +0   i64  index of the first part
 *   8       bytes of the payload         +8   i32  length of the payload, with the session header
 *                                        +12  the timestamp, if the kind has one
 * </pre>
 *
 * <p>Safety argument. The command takes effect at the index of its tail, and parts change no state.
 *
 * <ol>
 *   <li>A leader appends a whole run in one step, so in its term no other entry lies between the first part and the
 *       tail. By log matching, a log that has the tail therefore has all parts, unless it has compacted them after
 *       applying the command.
 *   <li>A run whose tail is committed runs whole on every replica. If an entry of a later term is committed at or
 *       before the tail's index, the tail can never be committed, and every replica treats the parts as empty entries.
 *       Until then a replica waits. Both decisions depend only on committed entries, so all replicas agree.
 *   <li>One apply task takes a whole run, so the applied index never rests inside one. Snapshots, syncs and session
 *       checkpoints are taken at the applied index, and compaction stays at or below it. None of them holds part of a
 *       command, and a replay starts at a first part. A witness stores empty entries instead, and never supplies state.
 *   <li>The session header is in the tail. A session that repeats an unfinished command is thus not taken for a
 *       duplicate.
 * </ol>
 *
 * <p>An instance joins one command, and is not thread safe. Methods that read a block throw
 * {@link CorruptBlockException} if it does not have this layout.
 */
public final class LargeCommand {
    /** The longest payload: the largest command, and room for a session header. Part of the log format. */
    public static final int MAX_PAYLOAD_BYTES = (64 << 20) + 64;

    private static final int PART_HEADER_LENGTH = 2 * Integer.BYTES;
    private static final int TRAILER_LENGTH = Long.BYTES + Integer.BYTES;
    private static final int PAYLOAD_OFFSET = EntryBlock.HEADER_LENGTH + EntryBlock.ENTRY_HEADER_LENGTH;

    private final EntryBlock tail;
    private final int length;

    /** The array of the joined block. */
    private final byte[] joined;

    private int offset;
    private long nextIndex;

    /** Starts to join the command that ends with {@code tail}, and allocates its length. */
    public LargeCommand(EntryBlock tail) {
        this.tail = tail;
        this.length = payloadLength(tail);
        this.nextIndex = firstIndex(tail);
        int timestampLength = EntryKind.timestampLength(tail.kind());
        ByteBuffer in = payload(tail);
        this.offset = in.limit() - timestampLength - TRAILER_LENGTH;
        require(offset <= length, tail, "has a header that is longer than its command");
        this.joined = new byte[PAYLOAD_OFFSET + length + timestampLength];
        wrap(joined)
                .putInt(EntryBlock.HEADER_LENGTH, length + timestampLength)
                .put(EntryBlock.HEADER_LENGTH + EntryBlock.ENTRY_KIND_OFFSET, EntryKind.joined(tail.kind()));
        in.get(0, joined, PAYLOAD_OFFSET, offset);
        in.get(offset + TRAILER_LENGTH, joined, PAYLOAD_OFFSET + length, timestampLength);
    }

    /** Copies the next part. */
    public void add(EntryBlock stored) {
        EntryBlock part = stored.decompress();
        require(
                part.firstIndex() == nextIndex && part.term() == tail.term() && tailIndex(part) == tail.firstIndex(),
                part,
                "is not the next part of the command at index " + tail.firstIndex());
        ByteBuffer in = payload(part);
        int bytes = in.limit() - PART_HEADER_LENGTH;
        int found = in.getInt(Integer.BYTES);
        require(
                found == offset && bytes <= length - offset,
                part,
                "has " + bytes + " bytes at offset " + found + ", but offset " + offset + " of " + length + " is next");
        in.get(PART_HEADER_LENGTH, joined, PAYLOAD_OFFSET + offset, bytes);
        offset += bytes;
        nextIndex++;
    }

    /**
     * Returns the command as one ordinary entry at the tail's index. The block has no header, so it must not be stored
     * or sent.
     */
    public EntryBlock finish() {
        require(
                offset == length && nextIndex == tail.firstIndex(),
                tail,
                "ends a command of " + length + " bytes, but its parts have " + offset);
        wrap(joined).putInt(EntryBlock.UNCOMPRESSED_LENGTH_OFFSET, joined.length - EntryBlock.HEADER_LENGTH);
        return EntryBlock.unchecked(joined, joined.length, 1, tail.firstIndex(), tail.term());
    }

    /**
     * A command that is about to be cut.
     *
     * @param kind {@link EntryKind#COMMAND} or {@link EntryKind#SESSION}
     * @param headerLength the leading bytes of {@code payload} that go into the tail; less than its length
     * @param timeMs the group time; -1 for none
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Whole(byte kind, byte[] payload, int headerLength, long timeMs) {
        /** Returns the run, with at most {@code partBytes} of the payload in each part. Copies the payload once. */
        public List<EntryBlock> cut(int partBytes, long firstIndex, long term, long groupUid) {
            int parts = (payload.length - headerLength - 1) / partBytes + 1;
            List<EntryBlock> run = new ArrayList<>(parts + 1);
            for (int i = 0; i < parts; i++) {
                int from = headerLength + i * partBytes;
                int bytes = Math.min(partBytes, payload.length - from);
                byte[] block = new byte[PAYLOAD_OFFSET + PART_HEADER_LENGTH + bytes];
                wrap(block)
                        .position(EntryBlock.HEADER_LENGTH)
                        .putInt(PART_HEADER_LENGTH + bytes)
                        .put(EntryKind.PART)
                        .putInt(parts - i)
                        .putInt(from)
                        .put(payload, from, bytes);
                run.add(EntryBlockBuilder.withHeader(block, firstIndex + i, 1, term, groupUid));
            }
            List<byte[]> tail = List.of(wrap(new byte[headerLength + TRAILER_LENGTH])
                    .put(payload, 0, headerLength)
                    .putLong(firstIndex)
                    .putInt(payload.length)
                    .array());
            byte tailKind = EntryKind.tailOf(kind);
            run.add(
                    timeMs < 0
                            ? EntryBlockBuilder.of(tailKind, tail, firstIndex + parts, term, groupUid)
                            : EntryBlockBuilder.timed(tailKind, tail, timeMs, firstIndex + parts, term, groupUid));
            return run;
        }
    }

    /** The index at which the leader appended the tail of this part. */
    public static long tailIndex(EntryBlock part) {
        require(part.kind() == EntryKind.PART, part, "is not a part of a command");
        ByteBuffer in = payload(part);
        require(in.limit() > PART_HEADER_LENGTH && in.getInt(0) > 0, part, "is a malformed part");
        return part.firstIndex() + in.getInt(0);
    }

    /** The index of the first part of this tail. */
    public static long firstIndex(EntryBlock tail) {
        long index = trailer(tail).getLong();
        require(index >= 1 && index < tail.firstIndex(), tail, "names " + index + " as its first part");
        return index;
    }

    /** The length in bytes of this tail's joined payload, with its session header. */
    public static int payloadLength(EntryBlock tail) {
        ByteBuffer in = trailer(tail);
        int length = in.getInt(in.position() + Long.BYTES);
        require(length >= 1 && length <= MAX_PAYLOAD_BYTES, tail, "names a length of " + length + " bytes");
        return length;
    }

    private static ByteBuffer trailer(EntryBlock tail) {
        require(EntryKind.isTail(tail.kind()), tail, "is not the tail of a command");
        ByteBuffer in = payload(tail);
        int start = in.limit() - EntryKind.timestampLength(tail.kind()) - TRAILER_LENGTH;
        require(start >= 0, tail, "is a malformed tail");
        return in.position(start);
    }

    private static ByteBuffer payload(EntryBlock stored) {
        require(stored.entryCount() == 1, stored, "has more than one entry of a large command");
        EntryBlock block = stored.decompress();
        return wrap(block.bytes())
                .slice(block.offset() + PAYLOAD_OFFSET, block.length() - PAYLOAD_OFFSET)
                .order(ByteOrder.LITTLE_ENDIAN);
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static void require(boolean holds, EntryBlock block, String problem) {
        if (!holds) {
            throw new CorruptBlockException(block + " " + problem);
        }
    }
}
