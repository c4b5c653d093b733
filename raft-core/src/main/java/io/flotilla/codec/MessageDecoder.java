package io.flotilla.codec;

import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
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
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.spi.BadFrameException;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.agrona.DirectBuffer;

/**
 * Decodes MESSAGES and CONTROL frames. Each block is copied into its own array, and its checksum is verified with the
 * message's groupUid. Reused; owned by one thread.
 *
 * <p>It validates all lengths and booleans, that ids are at least 1, and that terms and indexes are within {@code [0,
 * 2^62]}. Blocks must be consecutive after previousIndex, with terms that never decrease or exceed the message's. It
 * does not check that the sending host owns the replica {@code from}.
 */
public final class MessageDecoder {
    /** Terms and indexes beyond this are refused: arithmetic on them stays far from overflow. */
    public static final long MAX_INDEX = 1L << 62;

    private static final ByteOrder LE = ByteOrder.LITTLE_ENDIAN;

    private final RecordWalker records = new RecordWalker();

    /**
     * Hands every message of the frame of {@code length} bytes at {@code offset} to {@code sink}. Header and checksum
     * of the frame were checked before.
     *
     * @throws BadFrameException at the first bad byte; messages before it have been handed over
     */
    public void decode(DirectBuffer buffer, int offset, int length, MessageSink sink) throws BadFrameException {
        records.wrapFrame(buffer, offset, length);
        while (records.next()) {
            MessageKind kind = MessageKind.of(records.kind());
            if (kind == MessageKind.REPLICATE) {
                sink.onMessage(decodeReplicate(buffer, records.bodyOffset(), records.bodyLength()));
            } else if (kind != null) { // a newer peer may send unknown kinds
                decodeMessageRun(buffer, kind, sink);
            }
        }
    }

    private void decodeMessageRun(DirectBuffer buffer, MessageKind kind, MessageSink sink) throws BadFrameException {
        int size = kind.length();
        int total = records.bodyLength();
        if (total == 0 || total % size != 0) {
            throw new BadFrameException(
                    "messages of kind " + kind + " have " + size + " bytes each, found " + total + " in total");
        }
        int end = records.bodyOffset() + total;
        for (int at = records.bodyOffset(); at < end; at += size) {
            sink.onMessage(decodeMessage(buffer, at, kind));
        }
    }

    private static Message decodeMessage(DirectBuffer b, int at, MessageKind kind) throws BadFrameException {
        long group = b.getLong(at + MessageLayout.GROUP_ID, LE);
        long uid = b.getLong(at + MessageLayout.GROUP_UID, LE);
        long from = readId(b, at + MessageLayout.FROM);
        long to = readId(b, at + MessageLayout.TO);
        long term = readIndexOrTerm(b, at + MessageLayout.TERM);
        int first = at + MessageLayout.FIRST;
        int second = at + MessageLayout.SECOND;
        int third = at + MessageLayout.THIRD;
        return switch (kind) {
            case PRE_VOTE ->
                new PreVote(group, uid, from, to, term, readIndexOrTerm(b, first), readIndexOrTerm(b, second));
            case PRE_VOTE_RESPONSE -> new PreVoteResponse(group, uid, from, to, term, readBoolean(b, first));
            case REQUEST_VOTE ->
                new RequestVote(
                        group,
                        uid,
                        from,
                        to,
                        term,
                        readIndexOrTerm(b, first),
                        readIndexOrTerm(b, second),
                        readBoolean(b, third));
            case VOTE_RESPONSE -> new VoteResponse(group, uid, from, to, term, readBoolean(b, first));
            case REPLICATE_ACK -> {
                long field = b.getLong(first, LE);
                long index = checkedIndexOrTerm(field & ~MessageLayout.RESTORING_BIT);
                yield new ReplicateAck(group, uid, from, to, term, index, field < 0);
            }
            case REPLICATE_REJECT ->
                new ReplicateReject(
                        group,
                        uid,
                        from,
                        to,
                        term,
                        readIndexOrTerm(b, first),
                        readIndexOrTerm(b, second),
                        readIndexOrTerm(b, third));
            case HEARTBEAT ->
                new Heartbeat(group, uid, from, to, term, readIndexOrTerm(b, first), b.getLong(second, LE));
            case HEARTBEAT_RESPONSE -> new HeartbeatResponse(group, uid, from, to, term, b.getLong(first, LE));
            case READ_INDEX_REQUEST -> new ReadIndexRequest(group, uid, from, to, term, b.getLong(first, LE));
            case READ_INDEX_RESPONSE ->
                new ReadIndexResponse(group, uid, from, to, term, b.getLong(first, LE), readIndexOrTerm(b, second));
            case TIMEOUT_NOW -> new TimeoutNow(group, uid, from, to, term);
            case MATCHED_BY_ALL -> new MatchedByAll(group, uid, from, to, term, readIndexOrTerm(b, first));
            case REMOVED -> new Removed(group, uid, from, to, term, readIndexOrTerm(b, first));
            case SNAPSHOT_OFFER ->
                new SnapshotOffer(
                        group,
                        uid,
                        from,
                        to,
                        term,
                        readIndexOrTerm(b, first),
                        readIndexOrTerm(b, second),
                        readIndexOrTerm(b, third),
                        b.getLong(at + MessageLayout.FOURTH, LE));
            case LAG_REPORT -> {
                long index = readIndexOrTerm(b, first);
                long lagNs = readIndexOrTerm(b, second);
                yield new Message.LagReport(group, uid, from, to, term, index, lagNs, readBoolean(b, third));
            }
            case INVITE -> new Invite(group, uid, from, to, term, b.getLong(first, LE));
            case REPLICATE -> throw new BadFrameException("Replicate (AppendEntries) messages cannot share a record");
        };
    }

    private static Replicate decodeReplicate(DirectBuffer b, int at, int length) throws BadFrameException {
        int head = MessageKind.REPLICATE.length();
        if (length < head) {
            throw new BadFrameException(
                    "a Replicate (AppendEntries) message must have at least " + head + " bytes, found " + length);
        }
        long uid = b.getLong(at + MessageLayout.GROUP_UID, LE);
        long term = readIndexOrTerm(b, at + MessageLayout.TERM);
        long previousIndex = readIndexOrTerm(b, at + MessageLayout.FIRST);
        long previousTerm = readIndexOrTerm(b, at + MessageLayout.SECOND);
        return new Replicate(
                b.getLong(at + MessageLayout.GROUP_ID, LE),
                uid,
                readId(b, at + MessageLayout.FROM),
                readId(b, at + MessageLayout.TO),
                term,
                previousIndex,
                previousTerm,
                readIndexOrTerm(b, at + MessageLayout.THIRD),
                decodeBlocks(b, at + head, at + length, uid, term, previousIndex, previousTerm));
    }

    private static List<EntryBlock> decodeBlocks(
            DirectBuffer b, int from, int end, long uid, long term, long previousIndex, long previousTerm)
            throws BadFrameException {
        if (from == end) {
            return List.of();
        }
        EntryBlock block = decodeBlock(b, from, end, uid);
        checkFollows(block, previousIndex, previousTerm, term);
        int at = from + block.length();
        if (at == end) {
            return List.of(block);
        }
        List<EntryBlock> blocks = new ArrayList<>();
        blocks.add(block);
        while (at < end) {
            EntryBlock next = decodeBlock(b, at, end, uid);
            checkFollows(next, block.lastIndex(), block.term(), term);
            blocks.add(next);
            at += next.length();
            block = next;
        }
        return List.copyOf(blocks);
    }

    private static EntryBlock decodeBlock(DirectBuffer b, int at, int end, long groupUid) throws BadFrameException {
        int available = end - at;
        if (available < EntryBlock.HEADER_LENGTH) {
            throw new BadFrameException(
                    "a block has at least " + EntryBlock.HEADER_LENGTH + " bytes, " + available + " are left");
        }
        int length = b.getInt(at + EntryBlock.LENGTH_OFFSET, LE);
        if (length < EntryBlock.HEADER_LENGTH || length > available) {
            throw new BadFrameException("length of a block must be within " + EntryBlock.HEADER_LENGTH + ".."
                    + available + ", found " + (length & 0xFFFF_FFFFL));
        }
        byte[] copy = new byte[length];
        b.getBytes(at, copy);
        try {
            return EntryBlock.parse(copy, 0, length, groupUid);
        } catch (CorruptBlockException e) {
            throw new BadFrameException(String.valueOf(e.getMessage()));
        }
    }

    private static void checkFollows(EntryBlock block, long previousIndex, long previousTerm, long term)
            throws BadFrameException {
        if (block.firstIndex() != previousIndex + 1
                || block.lastIndex() > MAX_INDEX
                || block.term() < previousTerm
                || block.term() > term) {
            throw new BadFrameException(block + " cannot follow index " + previousIndex + " of term " + previousTerm
                    + " in a message of term " + term);
        }
    }

    private static long readId(DirectBuffer b, int at) throws BadFrameException {
        long id = b.getLong(at, LE);
        if (id < 1) {
            throw new BadFrameException("a replicaId must be at least 1, found " + id);
        }
        return id;
    }

    private static long readIndexOrTerm(DirectBuffer b, int at) throws BadFrameException {
        return checkedIndexOrTerm(b.getLong(at, LE));
    }

    private static long checkedIndexOrTerm(long value) throws BadFrameException {
        if (value < 0 || value > MAX_INDEX) {
            throw new BadFrameException(
                    "a term or index must be within 0..2^62, found " + Long.toUnsignedString(value));
        }
        return value;
    }

    private static boolean readBoolean(DirectBuffer b, int at) throws BadFrameException {
        byte value = b.getByte(at);
        if (value != 0 && value != 1) {
            throw new BadFrameException("a boolean must be 0 or 1, found " + value);
        }
        return value == 1;
    }
}
