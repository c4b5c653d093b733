package io.flotilla.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.LeaderInfo;
import io.flotilla.codec.HostResponse.ProposeOk;
import io.flotilla.config.Limits;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.spi.BadFrameException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a {@link GroupCall}, and its result in the fields of a {@link ProposeOk}.
 *
 * <pre>
 * u8 operation      arguments                                result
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

    /** @throws IllegalArgumentException if a name or address is too long */
    public static int length(GroupCall<?> call) {
        return call instanceof GroupCall.Query query ? 2 * Byte.BYTES + query.query().length : encode(call).length;
    }

    static byte[] encode(GroupCall<?> call) {
        FrameBuffer body = new FrameBuffer();
        body.begin(FrameType.HOST);
        int start = body.position();
        append(body, call);
        byte[] bytes = new byte[body.position() - start];
        body.ownedBuffer().getBytes(start, bytes);
        return bytes;
    }

    static void append(FrameBuffer body, GroupCall<?> call) {
        if (call instanceof GroupCall.Query query) {
            body.appendByte(QUERY);
            body.appendByte(query.lease() ? 1 : 0);
            body.append(query.query(), 0, query.query().length);
        } else if (call instanceof GroupCall.Change change) {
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
    static GroupCall<?> decode(PayloadReader body) throws BadFrameException {
        int operation = body.readByte();
        GroupCall<?> call = switch (operation) {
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

    public static ProposeOk encodeResult(long requestId, @Nullable Object result) {
        if (result instanceof LeaderInfo leader) {
            return new ProposeOk(
                    requestId,
                    0,
                    leader.term(),
                    leader.replicaId(),
                    leader.hostId().getBytes(UTF_8));
        } else if (result instanceof MembershipEntry entry) {
            return new ProposeOk(requestId, entry.index(), entry.term(), 0, encodeForCaller(entry.membership()));
        } else if (result instanceof Membership membership) {
            return new ProposeOk(requestId, 0, 0, 0, encodeForCaller(membership));
        }
        return new ProposeOk(requestId, 0, 0, 0, (byte[]) result);
    }

    /** @throws BadFrameException if the response is not a result of that call */
    @SuppressWarnings("unchecked") // each branch yields the result type of its call
    public static <R extends @Nullable Object> @Nullable R decodeResult(long groupId, GroupCall<R> call, ProposeOk ok)
            throws BadFrameException {
        byte[] data = ok.data();
        if (call instanceof GroupCall.Query) {
            return (R) data;
        } else if (call instanceof GroupCall.Transfer || call instanceof GroupCall.UseFeature) {
            return null;
        } else if (data == null) {
            throw new BadFrameException("the result of " + call + " has no data");
        } else if (call instanceof GroupCall.FindLeader) {
            return (R) new LeaderInfo(groupId, ok.value(), new String(data, UTF_8), ok.term());
        }
        try {
            Membership membership = MembershipCodec.decode(data);
            return (R)
                    (call instanceof GroupCall.Change
                            ? membership
                            : new MembershipEntry(ok.index(), ok.term(), membership));
        } catch (CorruptRecordException | IllegalArgumentException e) {
            throw new BadFrameException(String.valueOf(e.getMessage()));
        }
    }

    /** No caller needs to know how the log is stored, and one of release 0.13 could not read that. */
    private static byte[] encodeForCaller(Membership membership) {
        return MembershipCodec.encode(
                membership.withFeatures(membership.features().withoutRuns()));
    }
}
