package io.flotilla.codec;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.MatchedByAll;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.MessageKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Messages made of random numbers: every kind, every field, correct in themselves. */
final class AnyMessage {
    private static final MessageKind[] KINDS = MessageKind.values();

    private final Random random;

    AnyMessage(long seed) {
        random = new Random(seed);
    }

    /** A message of any kind. */
    Message next() {
        return ofKind(KINDS[random.nextInt(KINDS.length)]);
    }

    /** A message of this kind. */
    Message ofKind(MessageKind kind) {
        long group = random.nextLong();
        long uid = random.nextLong();
        long from = id();
        long to = id();
        long term = index();
        boolean yes = random.nextBoolean();
        return switch (kind) {
            case PRE_VOTE -> new PreVote(group, uid, from, to, term, index(), index());
            case PRE_VOTE_RESPONSE -> new PreVoteResponse(group, uid, from, to, term, yes);
            case REQUEST_VOTE -> new RequestVote(group, uid, from, to, term, index(), index(), yes);
            case VOTE_RESPONSE -> new VoteResponse(group, uid, from, to, term, yes);
            case REPLICATE -> replicate(group, uid, from, to);
            case REPLICATE_ACK -> new ReplicateAck(group, uid, from, to, term, index(), random.nextBoolean());
            case REPLICATE_REJECT -> new ReplicateReject(group, uid, from, to, term, index(), index(), index());
            case HEARTBEAT -> new Heartbeat(group, uid, from, to, term, index(), random.nextLong());
            case HEARTBEAT_RESPONSE -> new HeartbeatResponse(group, uid, from, to, term, random.nextLong());
            case READ_INDEX_REQUEST -> new ReadIndexRequest(group, uid, from, to, term, random.nextLong());
            case READ_INDEX_RESPONSE -> new ReadIndexResponse(group, uid, from, to, term, random.nextLong(), index());
            case TIMEOUT_NOW -> new TimeoutNow(group, uid, from, to, term);
            case LAG_REPORT -> new Message.LagReport(group, uid, from, to, term, index(), index(), index() % 2 == 0);
            case MATCHED_BY_ALL -> new MatchedByAll(group, uid, from, to, term, index());
            case INVITE -> new Message.Invite(group, uid, from, to, term, random.nextLong());
            case SNAPSHOT_OFFER ->
                new Message.SnapshotOffer(group, uid, from, to, term, index(), index(), index(), random.nextLong());
            case REMOVED -> new Message.Removed(group, uid, from, to, term, index());
        };
    }

    private Replicate replicate(long group, long uid, long from, long to) {
        long previousIndex = index() / 2;
        long previousTerm = index() / 2;
        List<EntryBlock> blocks = new ArrayList<>();
        long next = previousIndex + 1;
        long term = Math.max(1, previousTerm);
        for (int i = random.nextInt(4); i > 0; i--) {
            EntryBlockBuilder builder = new EntryBlockBuilder();
            for (int entries = 1 + random.nextInt(3); entries > 0; entries--) {
                byte[] payload = new byte[random.nextInt(random.nextInt(10) == 0 ? 20_000 : 50)];
                random.nextBytes(payload);
                builder.add(EntryKind.COMMAND, payload);
            }
            term += random.nextInt(2);
            EntryBlock block = builder.build(next, term, uid);
            blocks.add(block);
            next = block.lastIndex() + 1;
        }
        return new Replicate(group, uid, from, to, term + 1, previousIndex, previousTerm, index(), blocks);
    }

    private long id() {
        return 1 + (random.nextLong() >>> 1 >>> random.nextInt(62)) % Long.MAX_VALUE;
    }

    private long index() {
        return random.nextLong() >>> 2 >>> random.nextInt(62);
    }
}
