package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import java.util.ArrayList;
import java.util.List;

/**
 * What a leader sends to witnesses: membership entries whole, and only the index and term of all other entries.
 *
 * <p>Elections and commits depend only on indexes and terms, so a witness counts like any voter and Raft's safety
 * argument is unchanged. It never leads, so its log is never copied. It receives only entries that are durable on a
 * full replica. While a second full replica keeps up, it receives only entries that both have: otherwise the leader
 * could fail with the only copy of a committed payload, and nobody could be elected until it returned.
 *
 * <p>Liveness across membership changes. A witness refuses to vote for a shorter log, so each of its entries must be on
 * a full voter that stays in the group. From the joint entry on, only copies on voters of the new configuration count,
 * and so a leader that is leaving does not count its own. Earlier entries are covered too: a group has no more
 * witnesses than voters, so the quorum that commits the joint entry includes a full voter of the new configuration.
 * Every later commit needs such a voter as well, so waiting for one blocks nothing.
 */
final class WitnessFeed {
    private static final byte[] NO_PAYLOAD = {};

    private WitnessFeed() {}

    /** The last index that a witness may receive now. */
    static long limit(Raft raft, Replication replication) {
        long first = isStayingVoter(raft, raft.selfId()) ? raft.log().durableIndex() : highestMatch(raft, replication);
        long second = highestIndexWithTwoCopies(raft, replication, raft.nowNs());
        return Math.max(raft.log().commit(), second < 0 ? first : Math.min(first, second));
    }

    /**
     * The highest index stored by two full voters that stay in the group and keep up with the log; -1 if there are
     * fewer than two such voters. The leader is one of the two if it stays.
     */
    static long highestIndexWithTwoCopies(Raft raft, Replication replication, long nowNs) {
        IndexedMembership replicas = raft.replicas();
        long first = isStayingVoter(raft, raft.selfId()) ? Long.MAX_VALUE : -1;
        long second = -1;
        for (int i = 0; i < replicas.size(); i++) {
            Progress progress = replication.progress(replicas.idAt(i));
            if (progress != null
                    && isStayingVoter(raft, progress.id())
                    && !raft.peers.hasShutDown(progress.id())
                    && progress.isInSyncSince(
                            nowNs - raft.config().electionTimeoutNs(),
                            raft.log().lastIndex())) {
                second = Math.max(second, Math.min(first, progress.match()));
                first = Math.max(first, progress.match());
            }
        }
        return second;
    }

    /** The highest index stored by a full voter that stays in the group, excluding the leader. */
    private static long highestMatch(Raft raft, Replication replication) {
        long highest = 0;
        for (long id : raft.membership().voters().keySet()) {
            Progress progress = replication.progress(id);
            highest = progress == null ? highest : Math.max(highest, progress.match());
        }
        return highest;
    }

    /** Whether the replica is a full voter of the incoming (or only) configuration. */
    private static boolean isStayingVoter(Raft raft, long id) {
        return raft.replicas().isIncoming(id) && !raft.replicas().isWitness(id);
    }

    /** Returns the entries of {@code blocks} up to {@code limit}, without the payloads of commands. */
    static List<EntryBlock> stripPayloads(List<EntryBlock> blocks, long limit, long groupUid) {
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
