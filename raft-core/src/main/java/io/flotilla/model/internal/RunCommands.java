package io.flotilla.model.internal;

import static io.flotilla.model.EntryBlock.ENTRY_HEADER_LENGTH;
import static io.flotilla.model.EntryBlock.ENTRY_KIND_OFFSET;
import static io.flotilla.model.internal.PackedBlocks.ENTRIES_OFFSET;
import static io.flotilla.model.internal.PackedBlocks.INT;
import static io.flotilla.model.internal.PackedBlocks.SESSION_OFFSET;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.agrona.DirectBuffer;

/**
 * The commands of a run: they belong to one session, and have consecutive sequence numbers. The array has the layout of
 * a {@linkplain PackedBlocks packed block}, so that it can become one without a copy. Not thread safe while it grows.
 */
public final class RunCommands {
    public static final int MAX_COUNT = 256;
    /** A longer command gains nothing from a run. */
    public static final int MAX_COMMAND_BYTES = 8 << 10;
    /** The limit on the array. A run thus never travels in pieces. */
    private static final int MAX_BYTES = 64 << 10;

    private byte[] bytes;
    private int end;
    private int count;

    private RunCommands(byte[] bytes, int end, int count) {
        this.bytes = bytes;
        this.end = end;
        this.count = count;
    }

    /**
     * Starts a run with a copy of a session's command.
     *
     * @param expectedLength the {@link #length} that the run will probably reach
     */
    public static RunCommands startingWith(byte[] entry, int expectedLength) {
        byte[] bytes = new byte[Math.clamp(SESSION_OFFSET + (long) expectedLength, ENTRIES_OFFSET, MAX_BYTES)];
        System.arraycopy(entry, 0, bytes, SESSION_OFFSET, SessionEntry.HEADER_LENGTH);
        RunCommands run = new RunCommands(bytes, ENTRIES_OFFSET, 0);
        run.add(entry, SessionEntry.HEADER_LENGTH);
        return run;
    }

    /**
     * Copies and checks the {@code length} bytes that another process has sent.
     *
     * @throws IllegalArgumentException if they are no run
     */
    public static RunCommands parse(DirectBuffer buffer, int offset, int length) {
        require(
                length >= SessionEntry.HEADER_LENGTH && length <= MAX_BYTES - SESSION_OFFSET,
                "a length in bytes of ",
                length);
        byte[] bytes = new byte[SESSION_OFFSET + length];
        buffer.getBytes(offset, bytes, SESSION_OFFSET, length);
        int count = 0;
        for (int at = ENTRIES_OFFSET; at < bytes.length; count++) {
            int left = bytes.length - at - ENTRY_HEADER_LENGTH;
            int size = left < 0 ? -1 : (int) INT.get(bytes, at);
            require(size >= 0 && size <= Math.min(left, MAX_COMMAND_BYTES), "a command with the length ", size);
            byte kind = bytes[at + ENTRY_KIND_OFFSET];
            require(kind == EntryKind.SESSION, "an entry of kind ", kind);
            at += ENTRY_HEADER_LENGTH + size;
        }
        require(count >= 2 && count <= MAX_COUNT, "a command count of ", count);
        require(
                SessionEntry.canStartRun(bytes, SESSION_OFFSET, count),
                "this session header, whose sequence number is ",
                SessionEntry.sequence(bytes, SESSION_OFFSET));
        return new RunCommands(bytes, bytes.length, count);
    }

    private static void require(boolean holds, String problem, long value) {
        if (!holds) {
            throw new IllegalArgumentException("a run cannot have " + problem + value);
        }
    }

    public boolean hasRoomFor(byte[] command) {
        return count < MAX_COUNT && end + ENTRY_HEADER_LENGTH + command.length <= MAX_BYTES;
    }

    /** Adds a copy of a command, for which the run must {@linkplain #hasRoomFor have room}. */
    public void add(byte[] command) {
        add(command, 0);
    }

    private void add(byte[] source, int from) {
        int size = source.length - from;
        int next = end + ENTRY_HEADER_LENGTH + size;
        if (next > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.min(MAX_BYTES, 2 * next));
        }
        INT.set(bytes, end, size);
        bytes[end + ENTRY_KIND_OFFSET] = EntryKind.SESSION;
        System.arraycopy(source, from, bytes, end + ENTRY_HEADER_LENGTH, size);
        end = next;
        count++;
    }

    /** Frees the array's unused space if that is over half, because the memory limits count only the commands. */
    public void trim() {
        if (bytes.length > 2 * end) {
            bytes = Arrays.copyOf(bytes, end);
        }
    }

    public int count() {
        return count;
    }

    /** The array; read only. The run's {@link #length} bytes start at {@link PackedBlocks#SESSION_OFFSET}. */
    public byte[] bytes() {
        return bytes;
    }

    /** The bytes of the shared session header and the entries, as they are sent. */
    public int length() {
        return end - SESSION_OFFSET;
    }

    /** The total length of the {@link #entries}. */
    public int entriesLength() {
        return end - ENTRIES_OFFSET + count * (SessionEntry.HEADER_LENGTH - ENTRY_HEADER_LENGTH);
    }

    /** Returns a view of each command, which must not be changed. */
    public List<ByteBuffer> views() {
        List<ByteBuffer> views = new ArrayList<>(count);
        ByteBuffer all = ByteBuffer.wrap(bytes);
        for (int at = ENTRIES_OFFSET;
                at < end;
                at += ENTRY_HEADER_LENGTH + views.getLast().remaining()) {
            views.add(all.slice(at + ENTRY_HEADER_LENGTH, (int) INT.get(bytes, at)));
        }
        return views;
    }

    /** Returns the commands {@code [from, to)} as new session entries. */
    public List<byte[]> entries(int from, int to) {
        List<byte[]> entries = new ArrayList<>(to - from);
        for (int position = 0, at = ENTRIES_OFFSET; position < to; position++) {
            int size = (int) INT.get(bytes, at);
            at += ENTRY_HEADER_LENGTH;
            if (position >= from) {
                byte[] entry = new byte[SessionEntry.HEADER_LENGTH + size];
                SessionEntry.copyHeader(bytes, SESSION_OFFSET, position, entry, 0);
                System.arraycopy(bytes, at, entry, SessionEntry.HEADER_LENGTH, size);
                entries.add(entry);
            }
            at += size;
        }
        return entries;
    }
}
