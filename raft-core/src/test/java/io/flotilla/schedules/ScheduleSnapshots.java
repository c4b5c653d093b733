package io.flotilla.schedules;

import static java.util.Objects.requireNonNull;

import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.raft.RaftNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Saves, offers and installs the snapshots of a {@link ScheduleRun}. As the engine does, it trusts the protocol. */
final class ScheduleSnapshots {
    private record Snapshot(long index, long term, MembershipEntry membership) {}

    private final Checks checks;
    /** The durable snapshot of each replica. */
    private final Map<Long, Snapshot> newest = new HashMap<>();
    /** An offer's checksum is its snapshot's position here. */
    private final List<Snapshot> offered = new ArrayList<>();

    ScheduleSnapshots(Checks checks) {
        this.checks = checks;
    }

    /** The index from which a replica's state machine restarts. */
    long indexOf(ProtocolNode node) {
        Snapshot snapshot = newest.get(node.id());
        return snapshot == null ? 0 : snapshot.index;
    }

    /** An added replica does not know the initial members, so it waits for its first membership entry. */
    boolean canSave(ProtocolNode node) {
        MembershipEntry membership = node.raft().membershipAt(node.appliedIndex());
        return node.appliedIndex() > indexOf(node)
                && membership != null
                && (membership.index() > 0 || membership.membership().members().size() > 2);
    }

    /** Returns the snapshot's index. */
    long save(ProtocolNode node) {
        long index = node.appliedIndex();
        RaftNode raft = node.raft();
        Snapshot snapshot = new Snapshot(index, raft.termAt(index), requireNonNull(raft.membershipAt(index)));
        checks.onSnapshot(node, index, snapshot.term, snapshot.membership.membership());
        newest.put(node.id(), snapshot);
        return index;
    }

    /** Offers the leader's snapshot. A leader without one saves it first. */
    void offer(ProtocolNode leader, long member) {
        if (!newest.containsKey(leader.id())) {
            save(leader);
        }
        Snapshot snapshot = requireNonNull(newest.get(leader.id()));
        offered.add(snapshot);
        leader.sent()
                .add(new SnapshotOffer(
                        ProtocolCluster.GROUP_ID,
                        ProtocolCluster.GROUP_UID,
                        leader.id(),
                        member,
                        leader.raft().term(),
                        snapshot.index,
                        snapshot.term,
                        1,
                        offered.size() - 1));
    }

    boolean canInstall(ProtocolNode node) {
        return node.hasAcceptedOffer()
                && node.raft()
                        .lacks(
                                node.acceptedOffer().index(),
                                node.acceptedOffer().indexTerm());
    }

    void install(ProtocolNode node) {
        Snapshot snapshot = offered.get((int) node.acceptedOffer().checksum());
        newest.put(node.id(), snapshot);
        node.install(snapshot.membership);
    }
}
