package io.flotilla.codec;

import io.flotilla.codec.HostMessage.InitialMemberAnswer;
import io.flotilla.codec.HostMessage.InitialMemberAnswer.Verdict;
import io.flotilla.codec.HostMessage.InitialMemberQuery;
import io.flotilla.model.Membership;
import io.flotilla.spi.BadFrameException;
import java.util.List;
import org.agrona.DirectBuffer;

/**
 * The bodies of HOST records 15 and 16.
 *
 * <pre>
 * both            i64 groupId, i64 groupUid, i64 replicaId, i64 store
 * 15 query        u8 started
 * 16 answer       u8 verdict (0 accepted, 1 rejected, 2 deleted), u8 has members,
 *                 then a {@link MembershipCodec membership}
 * </pre>
 */
final class InitialMemberCodec {
    static final int QUERY_LENGTH = 4 * Long.BYTES + Byte.BYTES;

    private static final int ANSWER_HEAD = 4 * Long.BYTES + 2 * Byte.BYTES;
    private static final List<Verdict> VERDICTS = List.of(Verdict.ACCEPTED, Verdict.REJECTED, Verdict.DELETED);

    private InitialMemberCodec() {}

    static InitialMemberQuery readQuery(PayloadReader body) throws BadFrameException {
        InitialMemberQuery query = new InitialMemberQuery(
                body.readLong(), body.readLong(), body.readLong(), body.readLong(), body.readBoolean());
        body.requireEnd();
        return query;
    }

    static InitialMemberAnswer readAnswer(PayloadReader body, DirectBuffer buffer, RecordWalker record)
            throws BadFrameException {
        long groupId = body.readLong();
        long groupUid = body.readLong();
        long replicaId = body.readLong();
        long store = body.readLong();
        int code = body.readByte();
        if (code < 0 || code >= VERDICTS.size()) {
            throw new BadFrameException("a verdict must be 0 to " + (VERDICTS.size() - 1) + ", found " + code);
        }
        if (!body.readBoolean()) {
            body.requireEnd();
            return new InitialMemberAnswer(groupId, groupUid, replicaId, store, VERDICTS.get(code), null);
        }
        try {
            Membership members = MembershipCodec.decode(
                    buffer, record.bodyOffset() + ANSWER_HEAD, record.bodyLength() - ANSWER_HEAD);
            return new InitialMemberAnswer(groupId, groupUid, replicaId, store, VERDICTS.get(code), members);
        } catch (CorruptRecordException e) {
            throw new BadFrameException(String.valueOf(e.getMessage()));
        }
    }

    static int length(InitialMemberAnswer answer) {
        Membership members = answer.initialMembers();
        return ANSWER_HEAD + (members == null ? 0 : MembershipCodec.encode(members).length);
    }

    static void append(FrameBuffer frame, InitialMemberQuery query) {
        frame.appendLong(query.groupId());
        frame.appendLong(query.groupUid());
        frame.appendLong(query.replicaId());
        frame.appendLong(query.store());
        frame.appendByte(query.started() ? 1 : 0);
    }

    static void append(FrameBuffer frame, InitialMemberAnswer answer) {
        frame.appendLong(answer.groupId());
        frame.appendLong(answer.groupUid());
        frame.appendLong(answer.replicaId());
        frame.appendLong(answer.store());
        frame.appendByte(VERDICTS.indexOf(answer.verdict()));
        Membership members = answer.initialMembers();
        frame.appendByte(members == null ? 0 : 1);
        if (members != null) {
            byte[] bytes = MembershipCodec.encode(members);
            frame.append(bytes, 0, bytes.length);
        }
    }
}
