package io.flotilla.example.kv.store;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.agrona.DirectBuffer;

/**
 * A group's generation and progress, committed in the same transaction as its data. Big-endian. A group that has not
 * used group time is stored as version 1, which ends after the applied index. Only a repaired group has
 * version 3, with the revision offset.
 *
 * <pre>
 *   0        1            5               13            21              29
 *   version  generation   applied index   group time    changed index   revision offset
 * </pre>
 *
 * @param generation selects the keys of the group's current state
 * @param appliedIndex log index of the last command or timer in it; 0 when there is none
 * @param timeMs the group time of that entry
 * @param changedIndex no key has changed after this log index
 * @param revisionOffset what a revision adds to its log index; see {@link RaiseRevisions}
 */
record GroupRecord(int generation, long appliedIndex, long timeMs, long changedIndex, long revisionOffset) {
    /** The record of a group that has applied nothing. */
    static final GroupRecord NEW = new GroupRecord(0, 0);

    private static final int V1_BYTES = 13;
    private static final int V2_BYTES = 29;
    private static final int V3_BYTES = 37;

    GroupRecord(int generation, long appliedIndex) {
        this(generation, appliedIndex, 0, appliedIndex, 0);
    }

    GroupRecord inGeneration(int other) {
        return new GroupRecord(other, appliedIndex, timeMs, changedIndex, revisionOffset);
    }

    byte[] encode() {
        int version = revisionOffset != 0 ? 3 : timeMs != 0 ? 2 : 1;
        ByteBuffer out = ByteBuffer.allocate(V3_BYTES).put((byte) version).putInt(generation);
        out.putLong(appliedIndex).putLong(timeMs).putLong(changedIndex).putLong(revisionOffset);
        return Arrays.copyOf(out.array(), bytesOf(version));
    }

    static GroupRecord decode(long groupId, DirectBuffer buffer) throws KvStoreException {
        int length = buffer.capacity();
        int version = length == 0 ? 0 : buffer.getByte(0);
        if (length != bytesOf(version)) {
            throw new KvStoreException("the record of group " + groupId + " has " + length + " bytes and version "
                    + version + "; expected " + V1_BYTES + " and 1, " + V2_BYTES + " and 2, or " + V3_BYTES + " and 3");
        }
        ByteBuffer in = ByteBuffer.allocate(length - 1);
        buffer.getBytes(1, in.array());
        return version == 1
                ? new GroupRecord(in.getInt(), in.getLong())
                : new GroupRecord(
                        in.getInt(), in.getLong(), in.getLong(), in.getLong(), version == 3 ? in.getLong() : 0);
    }

    private static int bytesOf(int version) {
        return switch (version) {
            case 1 -> V1_BYTES;
            case 2 -> V2_BYTES;
            case 3 -> V3_BYTES;
            default -> -1;
        };
    }
}
