package io.flotilla.codec;

import io.flotilla.buffer.ByteView;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.Invite;
import io.flotilla.model.internal.Message.MatchedByAll;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Removed;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.MessageKind;
import java.nio.ByteOrder;

/**
 * The field offsets of each message. The lengths are in {@link MessageKind}.
 *
 * <pre>
 * every message             then, by kind
 *   0  i64  groupId           1 PreVote            40 i64 lastIndex      48 i64 lastTerm
 *   8  i64  groupUid          2 PreVoteResponse    40 u8  granted
 *  16  i64  from              3 RequestVote        40 i64 lastIndex      48 i64 lastTerm   56 u8 transfer
 *  24  i64  to                4 VoteResponse       40 u8  granted
 *  32  i64  term              5 Replicate          40 i64 previousIndex  48 i64 previousTerm  56 i64 commit  64 blocks
 *                             6 ReplicateAck       40 i64 matchIndex, with bit 63 set while restoring
 *                             7 ReplicateReject    40 i64 rejectedIndex  48 i64 hintIndex  56 i64 hintTerm
 *                             8 Heartbeat          40 i64 commit         48 i64 readSequence
 *                             9 HeartbeatResponse  40 i64 readSequence
 *                            10 ReadIndexRequest   40 i64 requestId
 *                            11 ReadIndexResponse  40 i64 requestId      48 i64 index
 *                            12 TimeoutNow
 *                            13 MatchedByAll       40 i64 index
 *                            14 Removed            40 i64 index
 *                            15 Invite             40 i64 store
 *                            16 SnapshotOffer      40 i64 index  48 i64 indexTerm  56 i64 length  64 i64 checksum
 *                            17 LagReport          40 i64 index  48 i64 lagNs  56 u8 wantsReply
 * </pre>
 *
 * <p>A record of a frame holds one Replicate, or a run of messages of one other kind, back to back: the heartbeats of
 * all groups between two hosts are one record.
 */
final class MessageLayout {
    static final int GROUP_ID = 0;
    static final int GROUP_UID = 8;
    static final int FROM = 16;
    static final int TO = 24;
    static final int TERM = 32;
    static final int FIRST = 40;
    static final int SECOND = 48;
    static final int THIRD = 56;
    static final int FOURTH = 64;
    /** A flag in a ReplicateAck's match index: the sender is restoring a snapshot. */
    static final long RESTORING_BIT = Long.MIN_VALUE;

    private static final ByteOrder LE = ByteOrder.LITTLE_ENDIAN;

    private MessageLayout() {}

    /**
     * The message's kind. Type checks for the frequent kinds halve the encoding time, compared with {@link
     * Message#kind} alone.
     */
    static MessageKind kind(Message message) {
        if (message instanceof ReplicateAck) {
            return MessageKind.REPLICATE_ACK;
        } else if (message instanceof Heartbeat) {
            return MessageKind.HEARTBEAT;
        } else if (message instanceof HeartbeatResponse) {
            return MessageKind.HEARTBEAT_RESPONSE;
        }
        return message.kind();
    }

    /** Writes a message, except for the blocks of a Replicate. */
    static void put(ByteView target, int offset, MessageKind kind, Message message) {
        target.putLong(offset + GROUP_ID, message.groupId(), LE);
        target.putLong(offset + GROUP_UID, message.groupUid(), LE);
        target.putLong(offset + FROM, message.from(), LE);
        target.putLong(offset + TO, message.to(), LE);
        target.putLong(offset + TERM, message.term(), LE);
        int at = offset + FIRST;
        switch (kind) {
            case REPLICATE -> {
                Replicate m = (Replicate) message;
                putLongs(target, at, m.previousIndex(), m.previousTerm());
                target.putLong(offset + THIRD, m.commit(), LE);
            }
            case REPLICATE_ACK -> {
                ReplicateAck m = (ReplicateAck) message;
                target.putLong(at, m.restoring() ? m.matchIndex() | RESTORING_BIT : m.matchIndex(), LE);
            }
            case REPLICATE_REJECT -> {
                ReplicateReject m = (ReplicateReject) message;
                putLongs(target, at, m.rejectedIndex(), m.hintIndex());
                target.putLong(offset + THIRD, m.hintTerm(), LE);
            }
            case HEARTBEAT -> {
                Heartbeat m = (Heartbeat) message;
                putLongs(target, at, m.commit(), m.readSequence());
            }
            case HEARTBEAT_RESPONSE -> target.putLong(at, ((HeartbeatResponse) message).readSequence(), LE);
            case READ_INDEX_REQUEST -> target.putLong(at, ((ReadIndexRequest) message).requestId(), LE);
            case READ_INDEX_RESPONSE -> {
                ReadIndexResponse m = (ReadIndexResponse) message;
                putLongs(target, at, m.requestId(), m.index());
            }
            case PRE_VOTE -> {
                PreVote m = (PreVote) message;
                putLongs(target, at, m.lastIndex(), m.lastTerm());
            }
            case PRE_VOTE_RESPONSE -> putBoolean(target, at, ((PreVoteResponse) message).granted());
            case REQUEST_VOTE -> {
                RequestVote m = (RequestVote) message;
                putLongs(target, at, m.lastIndex(), m.lastTerm());
                putBoolean(target, offset + THIRD, m.transfer());
            }
            case VOTE_RESPONSE -> putBoolean(target, at, ((VoteResponse) message).granted());
            case TIMEOUT_NOW -> {}
            case LAG_REPORT -> {
                Message.LagReport m = (Message.LagReport) message;
                putLongs(target, at, m.index(), m.lagNs());
                putBoolean(target, offset + THIRD, m.wantsReply());
            }
            case MATCHED_BY_ALL -> target.putLong(at, ((MatchedByAll) message).index(), LE);
            case REMOVED -> target.putLong(at, ((Removed) message).index(), LE);
            case INVITE -> target.putLong(at, ((Invite) message).store(), LE);
            case SNAPSHOT_OFFER -> {
                SnapshotOffer m = (SnapshotOffer) message;
                putLongs(target, at, m.index(), m.indexTerm());
                putLongs(target, offset + THIRD, m.length(), m.checksum());
            }
        }
    }

    private static void putLongs(ByteView target, int offset, long first, long second) {
        target.putLong(offset, first, LE);
        target.putLong(offset + Long.BYTES, second, LE);
    }

    private static void putBoolean(ByteView target, int offset, boolean value) {
        target.putByte(offset, (byte) (value ? 1 : 0));
    }
}
