package io.flotilla.model.internal;

import io.flotilla.buffer.ByteView;
import io.flotilla.model.EntryBlock;
import java.nio.ByteOrder;
import org.agrona.DirectBuffer;

/**
 * A reusable cursor over the entries of a block. It trusts entry lengths, which were verified when the block was
 * parsed. Not thread safe.
 */
public final class EntryCursor {
    private static final byte[] NO_BYTES = {};

    private final ByteView buffer = new ByteView();
    private int position;
    private int end;
    private long index;
    private int payloadLength;
    private byte kind;

    /**
     * Positions the cursor before the first entry of {@code block}; see {@link EntryBlock#decompress}. The payloads of
     * a packed block lack their session header.
     */
    public void wrap(EntryBlock block) {
        if (block.isCompressed() && !block.isPacked()) {
            throw new IllegalArgumentException(block + " is compressed; decompress it first");
        }
        buffer.wrap(block.bytes());
        position = block.offset() + (block.isPacked() ? PackedBlocks.ENTRIES_OFFSET : EntryBlock.HEADER_LENGTH);
        end = block.offset() + block.length();
        index = block.firstIndex() - 1;
        payloadLength = 0;
    }

    /** Drops the reference to the block, so that a long-lived cursor does not keep the block on the heap. */
    public void release() {
        buffer.wrap(NO_BYTES);
        position = 0;
        end = 0;
    }

    /** Moves to the next entry; false after the last. */
    public boolean next() {
        if (position >= end) {
            return false;
        }
        payloadLength = buffer.getInt(position, ByteOrder.LITTLE_ENDIAN);
        kind = buffer.getByte(position + EntryBlock.ENTRY_KIND_OFFSET);
        position += EntryBlock.ENTRY_HEADER_LENGTH + payloadLength;
        index++;
        return true;
    }

    /** Index of the entry under the cursor. */
    public long index() {
        return index;
    }

    /** Kind of the entry, one of {@link EntryKind}. */
    public byte kind() {
        return kind;
    }

    /** The buffer that contains the payload, and to which offsets refer. Read only. */
    public DirectBuffer buffer() {
        return buffer;
    }

    /** The offset of the payload in both {@link #buffer()} and the block's array. */
    public int payloadOffset() {
        return position - payloadLength;
    }

    /** Length of the payload in bytes. */
    public int payloadLength() {
        return payloadLength;
    }

    /** Length of the payload in bytes, without the timestamp at its end. */
    public int contentLength() {
        return payloadLength - EntryKind.timestampLength(kind);
    }

    /** The entry's timestamp in milliseconds of group time; -1 if it has none. */
    public long timestampMs() {
        return EntryKind.timestampLength(kind) == 0
                ? -1
                : buffer.getLong(position - Long.BYTES, ByteOrder.LITTLE_ENDIAN);
    }
}
