package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.EntryBlockBuilder;
import io.flotilla.model.EntryKind;
import java.util.ArrayList;
import java.util.List;

/**
 * What a leader sends to witnesses: membership entries whole, and only the index and term of all other entries.
 *
 * <p>Elections and commits depend only on indexes and terms, so a witness counts like any voter and Raft's safety
 * argument is unchanged. It never leads, so its log is never copied. It receives only entries that are durable on a full
 * replica. While a second full replica keeps up, it receives only entries that both have: otherwise the leader could
 * fail with the only copy of a committed payload, and nobody could be elected until it returned.
 */
final class WitnessFeed {
    private static final byte[] NO_PAYLOAD = {};

    private WitnessFeed() {}

    /** The last index that a witness may receive now. */
    static long limit(Raft raft, Replication replication) {
        long second = secondCopy(raft, replication, raft.nowNs());
        long durable = raft.log().durableIndex();
        return Math.max(raft.log().commit(), second < 0 ? durable : Math.min(durable, second));
    }

    /** The highest index stored by another full voter that keeps up; -1 if none does. */
    static long secondCopy(Raft raft, Replication replication, long nowNs) {
        Replicas replicas = raft.replicas();
        long highest = -1;
        for (int i = 0; i < replicas.size(); i++) {
            Progress progress = replication.progress(replicas.idAt(i));
            if (progress != null
                    && replicas.decides(i)
                    && !replicas.isWitness(progress.id())
                    && progress.isInSyncSince(nowNs - raft.config().electionTimeoutNs())) {
                highest = Math.max(highest, progress.match());
            }
        }
        return highest;
    }

    /** Returns the entries of {@code blocks} up to {@code limit}, without the payloads of commands. */
    static List<EntryBlock> strip(List<EntryBlock> blocks, long limit, long groupUid) {
        List<EntryBlock> stripped = new ArrayList<>(blocks.size());
        EntryBlockBuilder builder = new EntryBlockBuilder();
        for (EntryBlock block : blocks) {
            if (block.firstIndex() > limit) {
                break;
            }
            if (block.kind() == EntryKind.MEMBERSHIP) {
                stripped.add(block);
                continue;
            }
            for (long index = block.firstIndex(); index <= Math.min(limit, block.lastIndex()); index++) {
                builder.add(EntryKind.EMPTY, NO_PAYLOAD);
            }
            stripped.add(builder.build(block.firstIndex(), block.term(), groupUid));
        }
        return stripped;
    }
}
