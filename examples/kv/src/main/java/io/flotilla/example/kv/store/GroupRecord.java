package io.flotilla.example.kv.store;

import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;

/**
 * A group's generation and progress, committed in the same transaction as its data. Big-endian. A group that has not
 * used group time is stored as version 1, which ends after the applied index, and which release 0.3 can read.
 *
 * <pre>
 *   0        1            5               13            21
 *   version  generation   applied index   group time    changed index
 * </pre>
 *
 * @param generation selects the keys of the group's current state
 * @param appliedIndex log index of the last command or timer in it; 0 when there is none
 * @param timeMs the group time of that entry
 * @param changedIndex no key has changed after this log index
 */
record GroupRecord(int generation, long appliedIndex, long timeMs, long changedIndex) {
    /** The record of a group that has applied nothing. */
    static final GroupRecord NEW = new GroupRecord(0, 0);

    private static final int V1_BYTES = 13;
    private static final int V2_BYTES = 29;

    GroupRecord(int generation, long appliedIndex) {
        this(generation, appliedIndex, 0, appliedIndex);
    }

    byte[] encode() {
        boolean timed = timeMs != 0;
        ByteBuffer out = ByteBuffer.allocate(timed ? V2_BYTES : V1_BYTES);
        out.put((byte) (timed ? 2 : 1)).putInt(generation).putLong(appliedIndex);
        return (timed ? out.putLong(timeMs).putLong(changedIndex) : out).array();
    }

    static GroupRecord decode(long groupId, DirectBuffer buffer) throws KvStoreException {
        int length = buffer.capacity();
        int version = length == 0 ? 0 : buffer.getByte(0);
        if (!(version == 1 && length == V1_BYTES) && !(version == 2 && length == V2_BYTES)) {
            throw new KvStoreException("the record of group " + groupId + " has " + length + " bytes and version "
                    + version + "; expected " + V1_BYTES + " and 1, or " + V2_BYTES + " and 2");
        }
        ByteBuffer in = ByteBuffer.allocate(length - 1);
        buffer.getBytes(1, in.array());
        return version == 1
                ? new GroupRecord(in.getInt(), in.getLong())
                : new GroupRecord(in.getInt(), in.getLong(), in.getLong(), in.getLong());
    }
}
