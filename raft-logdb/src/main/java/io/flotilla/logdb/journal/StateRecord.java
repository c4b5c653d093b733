package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import java.util.zip.CRC32C;
import org.agrona.DirectBuffer;

/** The value under a replica's state key: term, vote and log summary. Mutable and reused. */
final class StateRecord {
    private final ByteView bytes = new ByteView(new byte[JournalLayout.STATE_LENGTH]);
    private long groupId;
    private long replicaId;
    boolean removed;
    long groupUid;
    long term;
    long vote;
    long commit;
    long origin;
    long writeId;
    long base;
    long baseTerm;
    long last;

    /** Copies a replica's published state. */
    void copyFrom(ReplicaLog log) {
        setReplica(log);
        removed = !log.alive;
        groupUid = log.groupUid;
        term = log.term;
        vote = log.vote;
        commit = log.commit;
        origin = log.summaryOrigin;
        writeId = log.writeId;
        base = log.terms.firstIndex() - 1;
        baseTerm = log.terms.termAt(base);
        last = log.terms.lastIndex();
    }

    /** Copies a replica's state after the current batch. */
    void copyFrom(ReplicaLog log, StagedLog staged) {
        setReplica(log);
        removed = false;
        groupUid = staged.groupUid;
        term = staged.term;
        vote = staged.vote;
        commit = staged.commit;
        origin = staged.summaryOrigin;
        writeId = staged.writeId;
        base = staged.base;
        baseTerm = staged.baseTerm;
        last = staged.last;
    }

    /**
     * Writes this record into {@code to}, which has {@link JournalLayout#STATE_LENGTH} bytes. Returns the record's
     * checksum.
     */
    int encode(ByteView to) {
        bytes.putInt(0, JournalLayout.VALUE_VERSION, LE);
        bytes.putByte(JournalLayout.STATE_FLAGS, removed ? JournalLayout.STATE_FLAG_REMOVED : 0);
        bytes.putLong(JournalLayout.STATE_UID, groupUid, LE);
        bytes.putLong(JournalLayout.STATE_TERM, term, LE);
        bytes.putLong(JournalLayout.STATE_VOTE, vote, LE);
        bytes.putLong(JournalLayout.STATE_COMMIT, commit, LE);
        bytes.putLong(JournalLayout.STATE_ORIGIN, origin, LE);
        bytes.putLong(JournalLayout.STATE_WRITE_ID, writeId, LE);
        bytes.putLong(JournalLayout.STATE_BASE, base, LE);
        bytes.putLong(JournalLayout.STATE_BASE_TERM, baseTerm, LE);
        bytes.putLong(JournalLayout.STATE_LAST, last, LE);
        int crc = crc();
        bytes.putInt(JournalLayout.STATE_CRC, crc, LE);
        to.putBytes(0, bytes, 0, JournalLayout.STATE_LENGTH);
        return crc;
    }

    /** Decodes a replica's state. Returns the problem, or an empty string if it is valid. */
    String decode(DirectBuffer from, long ofGroup, long ofReplica) {
        groupId = ofGroup;
        replicaId = ofReplica;
        if (from.capacity() != JournalLayout.STATE_LENGTH) {
            return "expected " + JournalLayout.STATE_LENGTH + " bytes, found " + from.capacity();
        }
        bytes.putBytes(0, from, 0, JournalLayout.STATE_LENGTH);
        int stored = bytes.getInt(JournalLayout.STATE_CRC, LE);
        if (stored != crc()) {
            return "expected checksum " + Integer.toHexString(crc()) + ", found " + Integer.toHexString(stored);
        }
        if (bytes.getByte(0) != JournalLayout.VALUE_VERSION) {
            return "expected version " + JournalLayout.VALUE_VERSION + ", found " + bytes.getByte(0);
        }
        removed = (bytes.getByte(JournalLayout.STATE_FLAGS) & JournalLayout.STATE_FLAG_REMOVED) != 0;
        groupUid = bytes.getLong(JournalLayout.STATE_UID, LE);
        term = bytes.getLong(JournalLayout.STATE_TERM, LE);
        vote = bytes.getLong(JournalLayout.STATE_VOTE, LE);
        commit = bytes.getLong(JournalLayout.STATE_COMMIT, LE);
        origin = bytes.getLong(JournalLayout.STATE_ORIGIN, LE);
        writeId = bytes.getLong(JournalLayout.STATE_WRITE_ID, LE);
        base = bytes.getLong(JournalLayout.STATE_BASE, LE);
        baseTerm = bytes.getLong(JournalLayout.STATE_BASE_TERM, LE);
        last = bytes.getLong(JournalLayout.STATE_LAST, LE);
        return "";
    }

    /** The checksum includes the key, to detect a state that is stored under another replica's key. */
    static int crc(byte[] state, long groupId, long replicaId) {
        byte[] key = new byte[JournalLayout.STATE_KEY_LENGTH];
        JournalLayout.stateKey(new ByteView(key), groupId, replicaId);
        CRC32C crc = new CRC32C();
        crc.update(key, 0, key.length);
        JournalLayout.crcAround(crc, state, JournalLayout.STATE_CRC, JournalLayout.STATE_LENGTH);
        return (int) crc.getValue();
    }

    private int crc() {
        return crc(bytes.byteArray(), groupId, replicaId);
    }

    private void setReplica(ReplicaLog log) {
        groupId = log.groupId;
        replicaId = log.replicaId;
    }
}
