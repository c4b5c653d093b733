package io.flotilla.schedules;

import static io.flotilla.schedules.Guarantee.ELECTION_SAFETY;
import static io.flotilla.schedules.Guarantee.LEADER_COMPLETENESS;
import static io.flotilla.schedules.Guarantee.LINEARIZABLE_READS;
import static io.flotilla.schedules.Guarantee.LOG_MATCHING;
import static io.flotilla.schedules.Guarantee.STATE_MACHINE_SAFETY;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.RoleKind;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The invariants of a group (thesis Figure 3.2, plus those of an asynchronous store): election safety, one vote per
 * term, monotonic terms, persist before send, leader append-only, log matching, leader completeness, commit only by
 * quorum, state machine safety, durability by writeId, and read index. Each rule supports one {@link Guarantee}.
 */
public final class SafetyChecks implements Checks {
    private final Set<Guarantee> checked;
    private final Quorums quorums;
    private final SortedMap<Long, NodeView> views = new TreeMap<>();
    private final Map<Long, Long> leaders = new HashMap<>();
    /** By voter and term, as {@link #key}. */
    private final Map<Long, Long> votes = new HashMap<>();
    /** By index and term, as {@link #key}: the hash of everything up to there. */
    private final Map<Long, Long> entries = new HashMap<>();
    /** By index and term, as {@link #key}: the first block with that entry. A witness's block has no payloads. */
    private final Map<Long, EntryBlock> originals = new HashMap<>();
    /** By each index that a leader has announced as stored by all: the members at that time. */
    private final Map<Long, Set<Long>> membersAtMatch = new HashMap<>();
    /** The committed entries. */
    private final EntryChain committed = new EntryChain();

    /** The highest index that was first committed in each term. */
    private final TreeMap<Long, Long> committedByTerm = new TreeMap<>();
    /** The majorities that have committed the last committed entry. */
    private Majorities committedBy;

    private long leadersSeen;
    private long truncations;
    private long readsServed;

    /** For a group of voters 1 to {@code voters}; others are learners. */
    public SafetyChecks(int voters) {
        this(ProtocolCluster.membership(voters, 0));
    }

    /** For a group that starts with {@code membership}. */
    public SafetyChecks(Membership membership) {
        this(membership, EnumSet.allOf(Guarantee.class));
    }

    /** Checks only the rules of these guarantees. */
    SafetyChecks(Membership membership, Set<Guarantee> checked) {
        this.checked = checked;
        quorums = new Quorums(membership, this::logOf);
        committedBy = new Majorities(membership);
    }

    Quorums quorums() {
        return quorums;
    }

    /** A replica's log as of its last write. Compacted entries stay in it. */
    EntryChain logOf(ProtocolNode node) {
        return view(node).memory;
    }

    EntryChain diskOf(ProtocolNode node) {
        return view(node).disk;
    }

    EntryChain committed() {
        return committed;
    }

    /** The leader of {@code term}; 0 for none. */
    public long leaderOf(long term) {
        return leaders.getOrDefault(term, 0L);
    }

    /** Term of the last entry of a node's log, as of its last write; 0 when the log is empty. */
    public long lastTerm(ProtocolNode node) {
        EntryChain memory = view(node).memory;
        return memory.termAt(memory.last());
    }

    /** Term of an entry of a node's log, as of its last write; -1 when the log does not have it. */
    public long termAt(ProtocolNode node, long index) {
        EntryChain memory = view(node).memory;
        return index > memory.last() ? -1 : memory.termAt(index);
    }

    /**
     * True if {@code leader} leads {@code term}, and the log of {@code node} agrees with its own up to {@code index}.
     */
    public boolean followsTo(ProtocolNode node, long leader, long term, long index) {
        NodeView other = views.get(leader);
        return other != null && other.leaderTerm == term && view(node).memory.agrees(other.memory, index);
    }

    /** Reads of a node that were neither served nor given back. */
    public Set<Long> readsWaiting(ProtocolNode node) {
        return view(node).reads.keySet();
    }

    /** Number of different terms that had a leader. */
    public long leadersSeen() {
        return leadersSeen;
    }

    /** Number of writes that replaced entries. */
    public long truncations() {
        return truncations;
    }

    public long readsServed() {
        return readsServed;
    }

    /** The highest index that any replica knows to be committed. */
    public long committedIndex() {
        return committed.last();
    }

    /** Records a new read, which must see every entry that is committed now. */
    public void onReadAsked(ProtocolNode node, long readId) {
        view(node).reads.put(readId, committed.last());
    }

    @Override
    public void onSend(ProtocolNode node, Message message) {
        HardState disk = node.disk().hardState();
        if (!(message instanceof PreVote) && !(message instanceof PreVoteResponse response && response.granted())) {
            expect(ELECTION_SAFETY, message.term() <= disk.term(), node, "tells a term that is not durable", message);
        }
        if (message instanceof VoteResponse response && response.granted()) {
            expect(
                    ELECTION_SAFETY,
                    disk.term() == response.term() && disk.vote() == response.to(),
                    node,
                    "grants a vote that is not durable",
                    message);
            vote(node, response.term(), response.to());
        } else if (message instanceof RequestVote request) {
            expect(
                    ELECTION_SAFETY,
                    disk.term() == request.term() && disk.vote() == node.id(),
                    node,
                    "asks for votes before its own is durable",
                    message);
            vote(node, request.term(), node.id());
        } else if (message instanceof ReplicateAck ack) {
            acknowledged(node, ack);
        } else if (message instanceof Message.ReadIndexResponse response
                && response.index() > 0
                && response.term() == node.raft().term()) {
            hasCommittedInItsTerm(node, response.index());
        }
    }

    private void acknowledged(ProtocolNode node, ReplicateAck ack) {
        NodeView view = view(node);
        expect(
                LEADER_COMPLETENESS,
                view.disk.agrees(view.memory, ack.matchIndex()),
                node,
                "acknowledges what is not durable",
                ack);
        expect(
                LEADER_COMPLETENESS,
                ack.term() == node.raft().term(),
                node,
                "acknowledges entries that the leader of a later term may have replaced",
                ack);
        view.acknowledged = Math.max(ack.term() == view.acknowledgedTerm ? view.acknowledged : 0, ack.matchIndex());
        view.acknowledgedTerm = ack.term();
        NodeView leader = views.get(ack.to());
        if (leader != null && leader.leaderTerm == ack.term()) {
            expect(
                    LOG_MATCHING,
                    view.disk.agrees(leader.memory, ack.matchIndex()),
                    node,
                    "acknowledges what its leader does not have",
                    ack);
        }
    }

    @Override
    public void onWrite(ProtocolNode node, LogWrite write) {
        NodeView view = view(node);
        expect(LOG_MATCHING, write.writeId() == view.lastWriteId + 1, node, "skips a writeId", write);
        view.lastWriteId = write.writeId();
        for (EntryBlock block : write.blocks()) {
            if (block.firstIndex() <= view.memory.last()) {
                truncations++;
                expect(
                        LOG_MATCHING,
                        view.leaderTerm == 0 || view.leaderTerm != node.raft().term(),
                        node,
                        "leads and overwrites its log",
                        block);
                expect(
                        LEADER_COMPLETENESS,
                        block.firstIndex() > committedUpTo(node.raft().term())
                                || !view.memory.agrees(committed, block.firstIndex()),
                        node,
                        "overwrites what is committed",
                        block);
                expect(
                        LEADER_COMPLETENESS,
                        block.firstIndex() > view.acknowledged || node.raft().term() > view.acknowledgedTerm,
                        node,
                        "overwrites what it has acknowledged in this term",
                        block);
            }
            append(node, view.memory, block);
            for (long index = block.firstIndex(); index <= block.lastIndex(); index++) {
                long hash = view.memory.hashAt(index);
                Long known = entries.putIfAbsent(key(index, block.term()), hash);
                expect(LOG_MATCHING, known == null || known == hash, node, "breaks log matching at " + index, block);
                originals.putIfAbsent(key(index, block.term()), block);
            }
        }
    }

    /** Gives a witness's entries their payloads back, so that its log can be compared with the others. */
    private void append(ProtocolNode node, EntryChain chain, EntryBlock block) {
        if (node.config().mayCampaign()) {
            chain.append(block);
            return;
        }
        for (long index = block.firstIndex(); index <= block.lastIndex(); index++) {
            EntryBlock original = originals.getOrDefault(key(index, block.term()), block);
            chain.append(original.slice(index, index + 1, node.config().groupUid()));
        }
    }

    @Override
    public void onSaved(ProtocolNode node, LogWrite write) {
        NodeView view = view(node);
        HardState hardState = node.disk().hardState();
        expect(ELECTION_SAFETY, hardState.term() >= view.durableTerm, node, "has a durable term that fell", write);
        view.durableTerm = hardState.term();
        if (hardState.vote() != 0) {
            vote(node, hardState.term(), hardState.vote());
        }
        for (EntryBlock block : write.blocks()) {
            append(node, view.disk, block);
        }
        if (!node.isSteady()) { // the question would replay its inputs, and the next update checks the same
            claimsOnlyWhatIsDurable(node, view);
        }
        keepsWhatIsCommitted(node, write);
    }

    @Override
    public void onLogReplaced(ProtocolNode node, long index) {
        view(node).disk.copyFrom(committed, index);
        keepsWhatIsCommitted(node, "a snapshot up to " + index);
    }

    private void keepsWhatIsCommitted(ProtocolNode node, Object write) {
        expect(
                LEADER_COMPLETENESS,
                committed.last() == 0 || isDurable(committedBy, committed.last(), committed),
                node,
                "lost what is committed",
                write);
    }

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        NodeView view = view(node);
        claimsOnlyWhatIsDurable(node, view);
        matches(node, view);
        if (node.raft().role() == RoleKind.LEADER) {
            leads(node, view);
        } else {
            view.leaderTerm = 0;
        }
        commits(node, view);
        expect(
                STATE_MACHINE_SAFETY,
                update.applyTo <= node.raft().commitIndex(),
                node,
                "applies what is not committed",
                update.applyTo);
        expect(
                STATE_MACHINE_SAFETY,
                view.disk.agrees(committed, update.applyTo),
                node,
                "applies what is not durable",
                update.applyTo);
        for (Long dropped : update.readsDropped) {
            expect(LINEARIZABLE_READS, view.reads.remove(dropped) != null, node, "ends a read twice", dropped);
        }
        quorums.onUpdate(node, update);
    }

    private void leads(ProtocolNode node, NodeView view) {
        long term = node.raft().term();
        if (view.leaderTerm == term) {
            return;
        }
        view.leaderTerm = term;
        leadersSeen++;
        Long other = leaders.putIfAbsent(term, node.id());
        expect(
                ELECTION_SAFETY,
                other == null,
                node,
                "leads a term that had a leader",
                "term " + term + ", leader " + other);
        expect(ELECTION_SAFETY, quorums.mayLead(node), node, "leads and is a learner", term);
        HardState disk = node.disk().hardState();
        expect(
                ELECTION_SAFETY,
                disk.term() == term && disk.vote() == node.id(),
                node,
                "leads before its own vote is durable",
                disk);
        expect(
                LEADER_COMPLETENESS,
                view.memory.agrees(committed, committedUpTo(term)),
                node,
                "leads and lacks what is committed",
                "commit " + committedUpTo(term) + ", last " + view.memory.last());
    }

    private void commits(ProtocolNode node, NodeView view) {
        long commit = node.raft().commitIndex();
        expect(STATE_MACHINE_SAFETY, commit >= view.commit, node, "has a commit index that fell", commit);
        view.commit = commit;
        if (commit > committed.last()) {
            long term = node.raft().term();
            committedBy = quorums.beforeThisIteration(node);
            expect(
                    LEADER_COMPLETENESS,
                    isDurable(committedBy, commit, view.memory),
                    node,
                    "commits without a quorum",
                    commit);
            expect(
                    LEADER_COMPLETENESS,
                    node.raft().role() != RoleKind.LEADER || view.memory.termAt(commit) == term,
                    node,
                    "commits an entry of an earlier term by counting replicas",
                    "index " + commit + ", term " + view.memory.termAt(commit));
            committedByTerm.put(view.memory.termAt(commit), commit);
            expect(
                    STATE_MACHINE_SAFETY,
                    view.memory.agrees(committed, committed.last()),
                    node,
                    "commits another history",
                    commit);
            committed.extendFrom(view.memory, commit);
        }
        expect(
                STATE_MACHINE_SAFETY,
                view.memory.agrees(committed, commit),
                node,
                "commits what others did not",
                commit);
    }

    @Override
    public void onApply(ProtocolNode node, long first, long last, List<EntryBlock> blocks) {
        NodeView view = view(node);
        expect(STATE_MACHINE_SAFETY, first == view.applied + 1, node, "applies out of order", first);
        view.applied = last;
        expect(
                STATE_MACHINE_SAFETY,
                !blocks.isEmpty()
                        && blocks.get(0).firstIndex() <= first
                        && blocks.get(blocks.size() - 1).lastIndex() >= last,
                node,
                "applies blocks that do not cover what is applied",
                blocks);
        for (EntryBlock block : blocks) {
            long at = Math.min(block.lastIndex(), last);
            expect(
                    STATE_MACHINE_SAFETY,
                    committed.last() >= at && committed.termAt(at) == block.term(),
                    node,
                    "applies another entry at " + at,
                    block);
        }
    }

    @Override
    public void onRead(ProtocolNode node, Update.ReadReady ready) {
        Long least = view(node).reads.remove(ready.readId());
        expect(LINEARIZABLE_READS, least != null, node, "ends a read twice", ready);
        expect(
                LINEARIZABLE_READS,
                least != null && ready.index() >= least,
                node,
                "serves a stale read",
                ready + ", committed " + least);
        readsServed++;
    }

    /** Only then does a leader know every committed entry (thesis §6.4). */
    private void hasCommittedInItsTerm(ProtocolNode leader, long readIndex) {
        expect(
                LINEARIZABLE_READS,
                termAt(leader, readIndex) == leader.raft().term(),
                leader,
                "gives a read index before it has committed an entry of its term",
                readIndex);
    }

    @Override
    public void onLeaseRead(ProtocolNode node, long index) {
        expect(LINEARIZABLE_READS, index >= committed.last(), node, "serves a stale read by its lease", index);
        hasCommittedInItsTerm(node, index);
    }

    @Override
    public void onRestart(ProtocolNode node, long applied) {
        NodeView view = view(node);
        view.memory.copyFrom(view.disk);
        view.leaderTerm = 0;
        view.lastWriteId = node.disk().lastWriteId();
        view.commit = 0;
        view.applied = applied;
        view.matched = 0;
        view.reads.clear();
    }

    /** A durable index is a claim about the disk, whatever writes are still in flight. */
    private void claimsOnlyWhatIsDurable(ProtocolNode node, NodeView view) {
        expect(
                LEADER_COMPLETENESS,
                view.disk.agrees(view.memory, node.raft().durableIndex()),
                node,
                "takes for durable what is not",
                node.raft().durableIndex());
    }

    /**
     * An index that is announced as stored by all members must be on every disk, because logs are compacted up to it.
     */
    private void matches(ProtocolNode node, NodeView view) {
        long matched = node.raft().matchedByAll();
        if (matched == view.matched) {
            return;
        }
        expect(LEADER_COMPLETENESS, matched > view.matched, node, "says that all have less than they had", matched);
        view.matched = matched;
        for (long id : membersAtMatch.computeIfAbsent(
                matched, first -> quorums.membershipOf(node).members().keySet())) {
            NodeView each = views.get(id);
            expect(
                    LEADER_COMPLETENESS,
                    each != null && each.disk.agrees(view.memory, matched),
                    node,
                    "says that all have",
                    matched);
        }
    }

    /** The last entry that was committed in {@code term} or before. Late votes can elect a leader of an old term. */
    private long committedUpTo(long term) {
        Map.Entry<Long, Long> found = committedByTerm.floorEntry(term);
        return found == null ? 0 : found.getValue();
    }

    /** Fails unless the rule holds, or its guarantee is not checked. */
    void expect(Guarantee guarantee, boolean holds, ProtocolNode node, String what, Object detail) {
        Checks.expect(holds || !checked.contains(guarantee), node, what, detail);
    }

    private boolean isDurable(Majorities majorities, long index, EntryChain chain) {
        return majorities.agree(id -> {
            NodeView view = views.get(id);
            return view != null && view.disk.agrees(chain, index);
        });
    }

    private void vote(ProtocolNode node, long term, long candidate) {
        Long before = votes.putIfAbsent(key(node.id(), term), candidate);
        expect(ELECTION_SAFETY, before == null || before == candidate, node, "votes twice", "term " + term);
    }

    /** A number and a term as one: there are far fewer terms here than the bits allow. */
    private static long key(long number, long term) {
        return (number << 24) + term;
    }

    private NodeView view(ProtocolNode node) {
        return views.computeIfAbsent(node.id(), id -> new NodeView());
    }

    /** One node as it is seen from outside. */
    private static final class NodeView {
        final EntryChain memory = new EntryChain();
        final EntryChain disk = new EntryChain();
        final Map<Long, Long> reads = new HashMap<>();
        long lastWriteId;
        long durableTerm;
        /** The term that it leads; 0 for none. */
        long leaderTerm;

        long commit;
        long applied;
        long matched;
        long acknowledged;
        long acknowledgedTerm;
    }
}
