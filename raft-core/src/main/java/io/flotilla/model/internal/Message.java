package io.flotilla.model.internal;

import io.flotilla.model.EntryBlock;
import java.util.List;

/**
 * An immutable Raft message between the replicas of one group. {@code from} and {@code to} are replica ids. {@code
 * term} is the sender's term, except in a {@link PreVote} and a granted {@link PreVoteResponse}, where it is the term
 * of the proposed election.
 *
 * <p>An {@link AfterPersist} message reveals persistent state, so it is sent only once that state is durable (thesis
 * §3.8). An {@link Immediate} message may be sent at once.
 */
public sealed interface Message {
    MessageKind kind();

    long groupId();

    /** Identity of the group's incarnation. A receiver drops messages for any other incarnation. */
    long groupUid();

    long from();

    long to();

    long term();

    /** A message that reveals the sender's term, vote or log. It is held back until that state is durable. */
    sealed interface AfterPersist extends Message {}

    /** May be sent without waiting for a log write (thesis §10.2.1). */
    sealed interface Immediate extends Message {}

    /**
     * Asks whether an election at {@code term} could be won; changes nothing at either side (thesis §9.6).
     *
     * @param lastIndex index of the sender's last entry
     * @param lastTerm term of that entry; 0 when the log is empty
     */
    record PreVote(long groupId, long groupUid, long from, long to, long term, long lastIndex, long lastTerm)
            implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.PRE_VOTE;
        }

        /** Whether the sender claims an empty log, so that it cannot win, and only looks for a leader. */
        public boolean isQuestion() {
            return lastIndex == 0;
        }
    }

    /** Answers {@link PreVote}. {@code term} is the requested term if granted, and the responder's own if not. */
    record PreVoteResponse(long groupId, long groupUid, long from, long to, long term, boolean granted)
            implements AfterPersist {
        @Override
        public MessageKind kind() {
            return MessageKind.PRE_VOTE_RESPONSE;
        }
    }

    /**
     * Requests a vote (thesis §3.4). It implies that the sender has voted for itself.
     *
     * @param transfer whether this is a leadership transfer, which overrides leader stickiness and leases (thesis
     *     §4.2.3)
     */
    record RequestVote(
            long groupId, long groupUid, long from, long to, long term, long lastIndex, long lastTerm, boolean transfer)
            implements AfterPersist {
        @Override
        public MessageKind kind() {
            return MessageKind.REQUEST_VOTE;
        }
    }

    /** Answers {@link RequestVote}. */
    record VoteResponse(long groupId, long groupUid, long from, long to, long term, boolean granted)
            implements AfterPersist {
        @Override
        public MessageKind kind() {
            return MessageKind.VOTE_RESPONSE;
        }
    }

    /**
     * AppendEntries (thesis §3.5). Without blocks, it is a probe or carries the commit index.
     *
     * @param previousIndex the index of the entry before the first block
     * @param previousTerm its term; 0 when previousIndex is 0
     * @param commit the leader's commit index
     * @param blocks consecutive blocks from previousIndex + 1; may be empty
     */
    record Replicate(
            long groupId,
            long groupUid,
            long from,
            long to,
            long term,
            long previousIndex,
            long previousTerm,
            long commit,
            List<EntryBlock> blocks)
            implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.REPLICATE;
        }

        /**
         * The empty append that the leader could send after this one. A follower that gets it instead rejects it,
         * unless it has the entries already.
         */
        public Replicate probeAfter() {
            if (blocks.isEmpty()) {
                return this;
            }
            EntryBlock last = blocks.get(blocks.size() - 1);
            return new Replicate(groupId, groupUid, from, to, term, last.lastIndex(), last.term(), commit, List.of());
        }

        /** The empty append that the leader could have sent before this one. */
        public Replicate probeBefore() {
            return new Replicate(groupId, groupUid, from, to, term, previousIndex, previousTerm, commit, List.of());
        }
    }

    /**
     * Accepts a {@link Replicate}: everything up to {@code matchIndex} equals the leader's log and is durable.
     *
     * @param restoring the sender's state machine has yet to restore a snapshot, so the sender cannot lead or serve
     */
    record ReplicateAck(long groupId, long groupUid, long from, long to, long term, long matchIndex, boolean restoring)
            implements AfterPersist {
        /** Creates the acknowledgement of a replica with a usable state machine. */
        public ReplicateAck(long groupId, long groupUid, long from, long to, long term, long matchIndex) {
            this(groupId, groupUid, from, to, term, matchIndex, false);
        }

        /** Returns a copy with {@code restoring} set. */
        public ReplicateAck whileRestoring() {
            return new ReplicateAck(groupId, groupUid, from, to, term, matchIndex, true);
        }

        @Override
        public MessageKind kind() {
            return MessageKind.REPLICATE_ACK;
        }
    }

    /**
     * Rejects a {@link Replicate} whose previous entry does not match, with a hint for the next probe (thesis §3.5,
     * last paragraph).
     *
     * @param rejectedIndex the previousIndex that was rejected
     * @param hintIndex the largest index at or below it that could match
     * @param hintTerm the term of the sender's entry there; 0 for none
     */
    record ReplicateReject(
            long groupId,
            long groupUid,
            long from,
            long to,
            long term,
            long rejectedIndex,
            long hintIndex,
            long hintTerm)
            implements AfterPersist {
        @Override
        public MessageKind kind() {
            return MessageKind.REPLICATE_REJECT;
        }
    }

    /**
     * Asserts leadership, and carries the commit index.
     *
     * @param commit the commit index, capped at the receiver's match index
     * @param readSequence the newest ReadIndex round that waits for this receiver's response; 0 for none (thesis §6.4)
     */
    record Heartbeat(long groupId, long groupUid, long from, long to, long term, long commit, long readSequence)
            implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.HEARTBEAT;
        }
    }

    /** Answers {@link Heartbeat} with the same {@code readSequence}. */
    record HeartbeatResponse(long groupId, long groupUid, long from, long to, long term, long readSequence)
            implements AfterPersist {
        @Override
        public MessageKind kind() {
            return MessageKind.HEARTBEAT_RESPONSE;
        }
    }

    /**
     * Asks the leader for an index at which a read is linearizable (thesis §6.4). The sender chooses {@code
     * requestId}.
     */
    record ReadIndexRequest(long groupId, long groupUid, long from, long to, long term, long requestId)
            implements AfterPersist {
        @Override
        public MessageKind kind() {
            return MessageKind.READ_INDEX_REQUEST;
        }
    }

    /** Answers {@link ReadIndexRequest}; {@code index} 0 means that the leader could not serve it now. */
    record ReadIndexResponse(long groupId, long groupUid, long from, long to, long term, long requestId, long index)
            implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.READ_INDEX_RESPONSE;
        }
    }

    /**
     * Announces that every member has stored the log up to {@code index}. The receiver may compact those entries once
     * its state machine no longer needs them.
     */
    record MatchedByAll(long groupId, long groupUid, long from, long to, long term, long index) implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.MATCHED_BY_ALL;
        }
    }

    /**
     * Tells how far the sender's state machine is behind. A member and its leader exchange these while one of them
     * lags.
     *
     * @param index a member's applied index, or the leader's commit index
     * @param lagNs how long committed entries wait until they are applied; {@link #UNKNOWN} if there is no bound
     * @param wantsReply whether the receiver should send its own report
     */
    record LagReport(
            long groupId, long groupUid, long from, long to, long term, long index, long lagNs, boolean wantsReply)
            implements Immediate {
        /** The lag of a replica that is stuck, or has yet to apply entries of unknown age. */
        public static final long UNKNOWN = 1L << 62;

        /** A bit that a member with a damaged state adds to a known lag. */
        public static final long DAMAGED = 1L << 61;

        @Override
        public MessageKind kind() {
            return MessageKind.LAG_REPORT;
        }
    }

    /** Tells the receiver to start an election at once (thesis §3.10). */
    record TimeoutNow(long groupId, long groupUid, long from, long to, long term) implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.TIMEOUT_NOW;
        }
    }

    /**
     * Notifies a replica that it was permanently removed: the membership committed at {@code index} excludes it, and
     * replica ids are never reused.
     */
    record Removed(long groupId, long groupUid, long from, long to, long term, long index) implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.REMOVED;
        }
    }

    /**
     * Notifies a host that it is a member, and gives its replica id. The message is repeated until that replica
     * responds. It is valid only for {@code store}, so that a host that has lost its disk does not start its former
     * replica again.
     *
     * @param store the store incarnation that the membership records for the member
     */
    record Invite(long groupId, long groupUid, long from, long to, long term, long store) implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.INVITE;
        }
    }

    /**
     * Offers a snapshot to a member that needs compacted entries. The member's host fetches it in chunks.
     *
     * @param index the last entry in the snapshot
     * @param indexTerm the term of that entry
     * @param length the file's length in bytes
     * @param checksum the file's checksum. It distinguishes snapshots of the same index, because a transfer can resume
     *     only with the same file
     */
    record SnapshotOffer(
            long groupId,
            long groupUid,
            long from,
            long to,
            long term,
            long index,
            long indexTerm,
            long length,
            long checksum)
            implements Immediate {
        @Override
        public MessageKind kind() {
            return MessageKind.SNAPSHOT_OFFER;
        }
    }
}
