package io.flotilla.snapshot;

import io.flotilla.codec.CorruptRecordException;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.model.MembershipEntry;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot's metadata.
 *
 * @param groupId the group
 * @param groupUid incarnation of the group
 * @param index the last entry in the snapshot
 * @param term the term of that entry
 * @param commandIndex the last command in the snapshot; later entries are not commands
 * @param kindCode kind of the state machine, as recorded with the group
 * @param membership the one in effect at {@code index}, never a later one
 * @param sessions the encoded session table at {@code index}; read only
 */
@SuppressWarnings("ArrayRecordComponent") // equality by content is defined below
public record SnapshotHeader(
        long groupId,
        long groupUid,
        long index,
        long term,
        long commandIndex,
        int kindCode,
        MembershipEntry membership,
        byte[] sessions) {
    private static final int FIXED_LENGTH = 7 * Long.BYTES + 3 * Integer.BYTES;

    /** Creates a header without sessions. */
    public SnapshotHeader(
            long groupId,
            long groupUid,
            long index,
            long term,
            long commandIndex,
            int kindCode,
            MembershipEntry membership) {
        this(groupId, groupUid, index, term, commandIndex, kindCode, membership, new byte[0]);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SnapshotHeader that && Arrays.equals(encode(), that.encode());
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(encode());
    }

    @Override
    public String toString() {
        return "group " + groupId + " (uid " + Long.toHexString(groupUid) + "), index " + index + ", term " + term
                + ", state machine kind " + kindCode;
    }

    /**
     * Encodes the header:
     *
     * <pre>
     * i64 groupId, i64 groupUid, i64 index, i64 term, i64 commandIndex, i32 kind,
     * i64 membershipIndex, i64 membershipTerm, i32 length, membership,
     * i32 length, session table (empty unless the group uses sessions)
     * </pre>
     */
    byte[] encode() {
        byte[] members = MembershipCodec.encode(membership.membership());
        return ByteBuffer.allocate(FIXED_LENGTH + members.length + sessions.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(groupId)
                .putLong(groupUid)
                .putLong(index)
                .putLong(term)
                .putLong(commandIndex)
                .putInt(kindCode)
                .putLong(membership.index())
                .putLong(membership.term())
                .putInt(members.length)
                .put(members)
                .putInt(sessions.length)
                .put(sessions)
                .array();
    }

    /** @throws CorruptSnapshotException saying what is wrong */
    static SnapshotHeader decode(byte[] bytes) throws CorruptSnapshotException {
        ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
        if (bytes.length < FIXED_LENGTH) {
            throw new CorruptSnapshotException(
                    "a header has at least " + FIXED_LENGTH + " bytes, found " + bytes.length);
        }
        long groupId = in.getLong();
        long groupUid = in.getLong();
        long index = in.getLong();
        long term = in.getLong();
        long commandIndex = in.getLong();
        int kind = in.getInt();
        long membershipIndex = in.getLong();
        long membershipTerm = in.getLong();
        int length = in.getInt();
        if (length < 0 || length > bytes.length - FIXED_LENGTH) {
            throw new CorruptSnapshotException(
                    "the membership must have " + (bytes.length - FIXED_LENGTH) + " bytes, found " + length);
        }
        byte[] members = new byte[length];
        in.get(members);
        int sessions = in.getInt();
        boolean ordered = commandIndex >= 0 && commandIndex <= index && membershipIndex <= index;
        if (index < 1 || term < 1 || !ordered || sessions != in.remaining()) {
            throw new CorruptSnapshotException("index " + index + " t" + term + ", last command " + commandIndex
                    + ", membership of " + membershipIndex + ", sessions " + sessions + " are inconsistent");
        }
        try {
            MembershipEntry entry =
                    new MembershipEntry(membershipIndex, membershipTerm, MembershipCodec.decode(members));
            return new SnapshotHeader(
                    groupId,
                    groupUid,
                    index,
                    term,
                    commandIndex,
                    kind,
                    entry,
                    Arrays.copyOfRange(bytes, in.position(), bytes.length));
        } catch (CorruptRecordException e) {
            throw new CorruptSnapshotException(String.valueOf(e.getMessage()));
        }
    }
}
