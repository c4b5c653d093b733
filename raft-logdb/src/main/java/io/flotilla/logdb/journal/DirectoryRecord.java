package io.flotilla.logdb.journal;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.Varint;
import io.flotilla.model.EntryBlock;
import org.jspecify.annotations.Nullable;

/**
 * One record in a chunk's directory. Mutable and reused; owned by the writer thread or by recovery.
 *
 * <p>Every type except {@code RELOCATE} includes a <em>log summary</em>: base index, base term, last index, writeId and
 * commit hint. A replica's newest summary determines which older blocks are live. In a {@code RELOCATE} these fields do
 * not describe the log.
 */
final class DirectoryRecord {
    byte type;
    long groupId;
    long replicaId;
    long groupUid;

    /** The sequence of the chunk that first held this record, kept on relocation. It orders all writes of a replica. */
    long origin;

    long writeId;

    /** First index of the block; 0 without a block. */
    long first;

    /** The last index of the block's live part. In a record without a block, the last index of the log. */
    long last;

    /** Term of the block; 0 without a block. */
    long term;

    long base;
    long baseTerm;
    long commit;

    /** Where the block begins in its chunk. */
    int offset;

    /** Length of the block; 0 without a block. */
    int length;

    /** The record's replica, while the record is in a write plan. */
    @Nullable
    ReplicaLog log;

    /** The array that holds the block at {@link #bytesOffset}, while the record is in a write plan. */
    byte @Nullable [] bytes;

    int bytesOffset;

    /** For a relocation, the block's current chunk and offset. */
    long fromSequence;

    int fromOffset;

    /** The sequence number of the chunk that holds the record. */
    long sequence;

    /** The record's replica. The record must be in a write plan. */
    ReplicaLog log() {
        ReplicaLog owner = log;
        if (owner == null) {
            throw new IllegalStateException("a planned record has no replica");
        }
        return owner;
    }

    boolean hasBlock() {
        return length > 0;
    }

    void setBlock(EntryBlock block) {
        first = block.firstIndex();
        last = block.lastIndex();
        term = block.term();
        length = block.length();
        bytes = block.bytes();
        bytesOffset = block.offset();
    }

    void clearBlock() {
        first = 0;
        term = 0;
        length = 0;
        offset = 0;
        bytes = null;
    }

    /** Drops the references to the replica and the block. */
    void clearReferences() {
        log = null;
        bytes = null;
    }

    boolean hasReplicaState() {
        return type != JournalLayout.RELOCATE;
    }

    /**
     * Writes this record into {@code to}, and returns the end offset. Writes at most
     * {@link JournalLayout#MAX_RECORD_LENGTH} bytes.
     */
    int encode(byte[] to, int at) {
        to[at] = type;
        int next = Varint.put(to, at + 1, Varint.zigzag(groupId));
        next = Varint.put(to, next, replicaId);
        if (hasReplicaState()) {
            for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
                to[next++] = (byte) (groupUid >>> shift);
            }
            next = Varint.put(to, next, writeId);
            next = Varint.put(to, next, last);
            next = Varint.put(to, next, last - base);
            next = Varint.put(to, next, baseTerm);
            next = Varint.put(to, next, Varint.zigzag(last - commit));
        } else {
            next = Varint.put(to, next, sequence - origin);
            next = Varint.put(to, next, last);
        }
        if (hasBlock()) {
            next = Varint.put(to, next, last - first);
            next = Varint.put(to, next, term);
            next = Varint.put(to, next, length);
        }
        return next;
    }

    /**
     * Decodes a record of the chunk at {@code chunkSequence}. Returns false if it is malformed. The caller sets the
     * block's offset.
     */
    boolean decode(Varint.Reader from, long chunkSequence) {
        sequence = chunkSequence;
        type = from.readByte();
        groupId = Varint.unzigzag(from.readVarint());
        replicaId = from.readVarint();
        if (hasReplicaState()) {
            groupUid = from.readFixedLong();
            origin = chunkSequence;
            writeId = from.readVarint();
            last = from.readVarint();
            base = last - from.readVarint();
            baseTerm = from.readVarint();
            commit = last - Varint.unzigzag(from.readVarint());
        } else {
            origin = chunkSequence - from.readVarint();
            last = from.readVarint();
        }
        clearBlock();
        boolean sound = type >= JournalLayout.APPEND && type <= JournalLayout.REMOVE && replicaId >= 1;
        if (type == JournalLayout.APPEND || type == JournalLayout.RELOCATE) {
            first = last - from.readVarint();
            term = from.readVarint();
            long bytesOfBlock = from.readVarint();
            length = (int) bytesOfBlock;
            sound &= length > 0 && length == bytesOfBlock;
        }
        return sound && !from.isBroken();
    }
}
