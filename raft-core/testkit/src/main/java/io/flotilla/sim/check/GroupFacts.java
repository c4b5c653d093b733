package io.flotilla.sim.check;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.sim.SimHost;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The externally observed state of one history of a group: see {@link GroupHistories}.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class GroupFacts {
    final long id;
    /** All replicas ever seen, by id. A lost replica keeps its last known state. */
    ReplicaFacts[] replicas = {};
    /** The membership until the first membership entry. */
    private final Members founders;

    private long highestReplicaId;
    /** The oracle: the committed log. */
    final Chain committed = new Chain();
    /** The leader of each term. */
    final Long2LongHashMap leaders = new Long2LongHashMap(0);
    /** By index, the hashes of the state and of the result; 0 until a replica applies that entry. */
    private long[] states = new long[4];

    private long[] answers = new long[4];
    /** By index, the term in which the entry was first reported as committed. */
    private long[] commitTerms = new long[4];

    final SessionModel sessions = new SessionModel();

    long groupUid;
    /** The index of the last committed command. */
    long committedCommand;
    /** The hosts, by index, to which another host has forwarded a membership change. */
    final BitSet askedToChange = new BitSet();

    /** For each stored entry, the hash of the log up to it. Repairs share these, because their terms differ. */
    final EntryHashes prefixHashes;
    /** For each entry that a full replica has stored, the hash of its content. */
    final EntryHashes contentHashes;
    /** The last index that an import or a repair declared committed, without a quorum; 0 after a plain bootstrap. */
    long inheritedIndex;
    /** The highest term that has had a leader, by the time at which that leader first sent a message. */
    final TreeMap<Long, Long> leaderTermsByTime = new TreeMap<>();
    /** Set once the group has violated an invariant that the test waives. Its facts are unreliable from then on. */
    boolean waived;

    GroupFacts(long id, Membership initial) {
        this(id, initial, new EntryHashes(), new EntryHashes());
    }

    private GroupFacts(long id, Membership initial, EntryHashes prefixHashes, EntryHashes contentHashes) {
        this.id = id;
        this.founders = new Members(0, initial);
        this.highestReplicaId = initial.highestReplicaId();
        this.prefixHashes = prefixHashes;
        this.contentHashes = contentHashes;
    }

    /** Begins this history with an imported snapshot. */
    void onImport(LogStart start) {
        committed.beginImported(start);
        inheritCommitted();
    }

    /** Returns a new history in which the survivor's whole log and the repair entry are committed. */
    GroupFacts repairedFrom(ReplicaFacts survivor, EntryBlock repairEntry) {
        GroupFacts repaired = new GroupFacts(id, founders.membership(), prefixHashes, contentHashes);
        repaired.committed.begin(survivor.disk, survivor.disk.last());
        repaired.committed.append(repairEntry);
        repaired.inheritCommitted();
        repaired.add(survivor.id, survivor.host).disk.begin(survivor.disk, survivor.disk.last());
        return repaired;
    }

    private void inheritCommitted() {
        inheritedIndex = committed.last();
        committedIn((int) inheritedIndex, 0);
    }

    public long id() {
        return id;
    }

    /** Identity of the group's incarnation; 0 before its first write. */
    public long groupUid() {
        return groupUid;
    }

    /** The committed log. */
    public Chain committed() {
        return committed;
    }

    /** The index of the last committed command; 0 for none. */
    public long committedCommand() {
        return committedCommand;
    }

    /** A known replica. */
    public ReplicaFacts replica(long replica) {
        ReplicaFacts found = find(replica);
        if (found == null) {
            throw new IllegalArgumentException(this + " has no replica " + replica);
        }
        return found;
    }

    /** A replica; null if it is unknown. */
    @Nullable
    ReplicaFacts find(long replica) {
        if (replica >= 1 && replica <= replicas.length && replicas[(int) replica - 1].id == replica) {
            return replicas[(int) replica - 1];
        }
        for (ReplicaFacts each : replicas) {
            if (each.id == replica) {
                return each;
            }
        }
        return null;
    }

    /** Finds a replica, or adds it on that host. */
    ReplicaFacts replica(long replica, SimHost host) {
        ReplicaFacts found = find(replica);
        if (found == null) {
            found = add(replica, host.index());
            found.witness = host.isWitness(id);
        }
        return found;
    }

    /** Adds a replica on the host with that index. */
    ReplicaFacts add(long replica, int host) {
        ReplicaFacts added = new ReplicaFacts(replica, host);
        replicas = Arrays.copyOf(replicas, replicas.length + 1);
        replicas[replicas.length - 1] = added;
        Arrays.sort(replicas, Comparator.comparingLong(each -> each.id));
        return added;
    }

    /** The index of a known member's host. */
    public int hostOf(long replica) {
        return replica(replica).host;
    }

    /** The replica that a host (by index) holds; null for none. */
    public @Nullable ReplicaFacts on(int host) {
        for (int i = replicas.length - 1; i >= 0; i--) {
            ReplicaFacts replica = replicas[i];
            if (replica.host == host && !replica.gone && (replica.written || isFounder(replica.id))) {
                return replica;
            }
        }
        return null;
    }

    boolean isFounder(long replica) {
        return founders.membership().contains(replica);
    }

    /** The highest replica id that any log has assigned. */
    public long highestReplicaId() {
        return highestReplicaId;
    }

    /** A block became part of a log. */
    void onAppended(Chain log, EntryBlock block) {
        if (block.kind() == EntryKind.MEMBERSHIP) {
            highestReplicaId = Math.max(
                    highestReplicaId,
                    members(log, block.lastIndex()).membership().highestReplicaId());
        }
    }

    /** The membership in effect in a log at {@code index}. */
    public Members members(Chain log, long index) {
        Members members = log.members(index);
        return members == null ? founders : members;
    }

    /** The newest membership that is known to be committed. */
    public Members members() {
        return members(committed, committed.last());
    }

    /**
     * Whether a quorum has {@code index} of this log, so that it may be committed. In joint consensus, the leader may
     * already have appended the final membership without sending it. So it suffices that both configurations have the
     * joint entry, and the new one has the index.
     */
    boolean isOnQuorum(Chain log, long index) {
        if (inheritedIndex > 0 && index <= inheritedIndex) {
            return log.agrees(committed, index);
        }
        if (index == 1 && log.last() > 0 && log.term(1) == 1) {
            // The bootstrap entry is committed by definition. An invited initial member can vote before it has stored
            // it.
            return founders.membership().members().keySet().stream().anyMatch(replica -> has(replica, log, 1));
        }
        Members members = members(log, index);
        return members.stayingAgree(replica -> has(replica, log, index))
                && (!members.membership().isJoint() || members.agree(replica -> has(replica, log, members.index())));
    }

    boolean has(long replica, Chain log, long index) {
        ReplicaFacts found = find(replica);
        return found != null && found.disk.agrees(log, index);
    }

    /** Whether those replicas form a quorum for every outcome of the membership changes in any log. */
    public boolean canDecide(Predicate<ReplicaFacts> those) {
        LongPredicate able = replica -> {
            ReplicaFacts found = find(replica);
            return found != null && those.test(found);
        };
        for (ReplicaFacts replica : replicas) {
            Members members = members(replica.disk, replica.disk.last());
            if (replica.isThere() && members.index() > committed.last() && !members.agreeNowAndAfterChange(able)) {
                return false;
            }
        }
        return members().agreeNowAndAfterChange(able) && keepsPayloads(those);
    }

    /**
     * A witness may have any entry of a full replica, and then votes only for a candidate that has it too. So a group
     * with witnesses can spare a full replica only if a remaining voter is as up to date.
     */
    private boolean keepsPayloads(Predicate<ReplicaFacts> remaining) {
        return Arrays.stream(replicas).noneMatch(replica -> replica.witness)
                || Arrays.stream(replicas)
                        .filter(lost -> lost.isThere() && !lost.witness && !remaining.test(lost))
                        .allMatch(lost -> Arrays.stream(replicas)
                                .anyMatch(kept -> remaining.test(kept)
                                        && kept.disk.isUpToDate(lost.disk)
                                        && members(kept.disk, kept.disk.last())
                                                .membership()
                                                .voters()
                                                .containsKey(kept.id)));
    }

    /** The highest term that had a leader at or before that time; 0 for none. */
    long newestLeaderTerm(long atNs) {
        Map.Entry<Long, Long> newest = leaderTermsByTime.floorEntry(atNs);
        return newest == null ? 0 : newest.getValue();
    }

    /** Records the term in which the next index is reported as committed. */
    void committedIn(int index, long term) {
        if (index >= commitTerms.length) {
            commitTerms = Arrays.copyOf(commitTerms, Math.max(index + 1, commitTerms.length * 2));
        }
        commitTerms[index] = term;
    }

    /** The last index that was committed before {@code term}. */
    long committedBefore(long term) {
        long index = committed.last();
        while (index > 0 && commitTerms[(int) index] >= term) {
            index--;
        }
        return index;
    }

    /** Records the state after {@code index} unless one is recorded, and returns the recorded one. */
    long stateAt(int index, long state) {
        if (index >= states.length) {
            states = Arrays.copyOf(states, Math.max(index + 1, states.length * 2));
        }
        if (states[index] == 0) {
            states[index] = state;
        }
        return states[index];
    }

    /** Records the result at {@code index} unless one is recorded, and returns the recorded one. */
    long answerAt(int index, long answer) {
        if (index >= answers.length) {
            answers = Arrays.copyOf(answers, Math.max(index + 1, answers.length * 2));
        }
        if (answers[index] == 0) {
            answers[index] = answer;
        }
        return answers[index];
    }

    /** The highest index that is durable on a quorum that agrees with {@code chain}, at least {@code from}. */
    long quorumIndex(Chain chain, long from) {
        long low = from;
        long high = chain.last();
        while (low < high) {
            long middle = (low + high + 1) >>> 1;
            if (isOnQuorum(chain, middle)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The highest index of {@code term} that is durable on a quorum; 0 for none. */
    long quorumIndexOf(long term) {
        long highest = 0;
        for (ReplicaFacts replica : replicas) {
            long index = quorumIndex(replica.disk, 0);
            while (index > highest && replica.disk.term(index) > term) {
                index--;
            }
            if (index > highest && replica.disk.term(index) == term) {
                highest = index;
            }
        }
        return highest;
    }

    /** How many replicas have {@code index} durably, with the same history. */
    int holders(Chain chain, long index) {
        int count = 0;
        for (ReplicaFacts replica : replicas) {
            if (replica.disk.agrees(chain, index)) {
                count++;
            }
        }
        return count;
    }

    @Override
    public String toString() {
        return "group " + id;
    }
}
