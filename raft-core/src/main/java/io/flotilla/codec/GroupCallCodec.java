package io.flotilla.codec;

import io.flotilla.config.Limits;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.MembershipEdit;
import io.flotilla.spi.BadFrameException;
import java.nio.ByteBuffer;
import java.util.SortedMap;
import java.util.TreeMap;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Encodes a {@link GroupCall}. Its answer is a proposal result.
 *
 * <pre>
 * u8 operation      arguments                                answer
 * 1 Query           u8 lease, query to the end               data
 * 2 FindLeader                                               value = replicaId, term, data = hostId
 * 3 ReadMembership                                           index, term, data = membership
 * 4 Replace         i64 expectedIndex, target                data = membership
 * 5 OneHost         name hostId, target of 0 or 1 hosts      data = membership
 * 6 Transfer        i64 replicaId, string hostId
 * 7 UseFeature      i64 feature, i32 leaseMs
 * </pre>
 *
 * A target is encoded as in {@link RequestCodec}.
 */
public final class GroupCallCodec {
    private static final int QUERY = 1;
    private static final int FIND_LEADER = 2;
    private static final int READ_MEMBERSHIP = 3;
    private static final int REPLACE = 4;
    private static final int ONE_HOST = 5;
    private static final int TRANSFER = 6;
    private static final int USE_FEATURE = 7;

    private GroupCallCodec() {}

    /** Whether an encoded call is a {@link GroupCall.Query}. */
    public static boolean isQuery(byte[] call) {
        return call.length > 0 && call[0] == QUERY;
    }

    /** @throws IllegalArgumentException if a name or address is too long */
    public static byte[] encode(GroupCall call) {
        if (call instanceof GroupCall.Query query) {
            return ByteBuffer.allocate(2 + query.query().length)
                    .put((byte) QUERY)
                    .put((byte) (query.lease() ? 1 : 0))
                    .put(query.query())
                    .array();
        }
        FrameBuffer body = new FrameBuffer();
        body.begin(FrameType.HOST);
        int start = body.position();
        if (call instanceof GroupCall.Change change) {
            putEdit(body, change.edit());
        } else if (call instanceof GroupCall.Transfer transfer) {
            body.appendByte(TRANSFER);
            body.appendLong(transfer.replicaId());
            body.appendString(transfer.hostId(), Limits.MAX_NAME_BYTES);
        } else if (call instanceof GroupCall.UseFeature use) {
            body.appendByte(USE_FEATURE);
            body.appendLong(use.feature());
            body.appendInt(use.leaseMs());
        } else {
            body.appendByte(call instanceof GroupCall.FindLeader ? FIND_LEADER : READ_MEMBERSHIP);
        }
        byte[] bytes = new byte[body.position() - start];
        body.own().getBytes(start, bytes);
        return bytes;
    }

    private static void putEdit(FrameBuffer body, MembershipEdit edit) {
        SortedMap<String, MemberSpec> target = new TreeMap<>();
        if (edit instanceof MembershipEdit.Replace replace) {
            body.appendByte(REPLACE);
            body.appendLong(replace.expectedIndex());
            target.putAll(replace.target());
        } else if (edit instanceof MembershipEdit.OneHost one) {
            body.appendByte(ONE_HOST);
            body.appendString(one.hostId(), Limits.MAX_NAME_BYTES);
            if (one.spec() != null) {
                target.put(one.hostId(), one.spec());
            }
        }
        RequestCodec.putTarget(body, target);
    }

    /** @throws BadFrameException if the bytes are not a call that this release knows */
    public static GroupCall decode(byte[] bytes) throws BadFrameException {
        PayloadReader body = new PayloadReader();
        body.wrap(new UnsafeBuffer(bytes), 0, bytes.length);
        int operation = body.readByte();
        GroupCall call = switch (operation) {
            case QUERY -> {
                boolean lease = body.readBoolean();
                yield new GroupCall.Query(body.readBytes(body.remaining()), lease);
            }
            case FIND_LEADER -> new GroupCall.FindLeader();
            case READ_MEMBERSHIP -> new GroupCall.ReadMembership();
            case REPLACE -> {
                long expectedIndex = body.readLong();
                yield new GroupCall.Change(new MembershipEdit.Replace(RequestCodec.readTarget(body), expectedIndex));
            }
            case ONE_HOST -> {
                String host = body.readName(Limits.MAX_NAME_BYTES);
                yield new GroupCall.Change(new MembershipEdit.OneHost(
                        host, RequestCodec.readTarget(body).get(host)));
            }
            case TRANSFER -> new GroupCall.Transfer(body.readLong(), body.readString(Limits.MAX_NAME_BYTES));
            case USE_FEATURE -> new GroupCall.UseFeature(body.readLong(), body.readInt());
            default -> throw new BadFrameException("unknown operation " + operation);
        };
        body.requireEnd();
        return call;
    }
}
