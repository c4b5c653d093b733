package io.flotilla.host.placement;

import io.flotilla.GroupState;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.model.Membership;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The registry's record of one group. Encoded big-endian as i64 group id, i64 group uid, u8 state, and the i32 length
 * and bytes of the membership.
 *
 * @param members the initial members with their store incarnations while the group is being created; otherwise null
 */
record RegistryRecord(
        long groupId,
        long groupUid,
        GroupState state,
        @Nullable Membership members) {
    /** The number of records without members in one message. */
    static final int PAGE = 16_384;

    /** The states in the order of their stored codes. */
    private static final List<GroupState> STATES =
            List.of(GroupState.ABSENT, GroupState.CREATING, GroupState.ACTIVE, GroupState.FAILED, GroupState.DESTROYED);

    static RegistryRecord absent(long groupId) {
        return new RegistryRecord(groupId, 0, GroupState.ABSENT, null);
    }

    /** Returns a copy with that state and without members. */
    RegistryRecord withState(GroupState next) {
        return new RegistryRecord(groupId, groupUid, next, null);
    }

    boolean isUnfinished() {
        return state == GroupState.CREATING || state == GroupState.FAILED;
    }

    static byte[] encode(Collection<RegistryRecord> records) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (RegistryRecord each : records) {
            byte[] members = each.members == null ? new byte[0] : MembershipCodec.encode(each.members);
            out.writeBytes(ByteBuffer.allocate(2 * Long.BYTES + 1 + Integer.BYTES + members.length)
                    .putLong(each.groupId)
                    .putLong(each.groupUid)
                    .put((byte) STATES.indexOf(each.state))
                    .putInt(members.length)
                    .put(members)
                    .array());
        }
        return out.toByteArray();
    }

    /** Decodes the rest of the buffer. Throws a runtime exception if it is malformed. */
    static List<RegistryRecord> decode(ByteBuffer in) {
        List<RegistryRecord> records = new ArrayList<>();
        while (in.hasRemaining()) {
            long groupId = in.getLong();
            long groupUid = in.getLong();
            GroupState state = STATES.get(in.get());
            byte[] members = new byte[Objects.checkIndex(in.getInt(), in.remaining() + 1)];
            in.get(members);
            records.add(new RegistryRecord(
                    groupId, groupUid, state, members.length == 0 ? null : MembershipCodec.decode(members)));
        }
        return records;
    }
}
