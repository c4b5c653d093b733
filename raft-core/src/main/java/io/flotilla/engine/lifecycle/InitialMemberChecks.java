package io.flotilla.engine.lifecycle;

import io.flotilla.codec.HostMessage;
import io.flotilla.codec.HostMessage.InitialMemberAnswer;
import io.flotilla.codec.HostMessage.InitialMemberAnswer.Verdict;
import io.flotilla.codec.HostMessage.InitialMemberQuery;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.InboundBatch;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.Message;
import io.flotilla.replica.Replica;
import org.jspecify.annotations.Nullable;

/**
 * Decides which store of another host counts as an initial member of a group. Owned by the step worker.
 *
 * <p>Safety argument. Two stores must never both be active as the same initial member, because the second has forgotten
 * the votes and entries of the first.
 *
 * <ol>
 * <li>A replica accepts exactly one store for each other initial member, permanently: the first store seen for that
 * host, or the store bound when the replica was created ({@code InitialStores}).
 * <li>An initial member becomes active only when every other initial member has accepted its store: by pinning it as
 * the first, or by an answer from this class, which depends only on point 1.
 * <li>A store that has helped to elect a leader or commit an entry was counted by another initial member, since even
 * the first membership change needs a majority of them. That member rejects every later store. If it has deleted its
 * replica, it accepts none. So the group is safe as long as one such member keeps its disk.
 * <li>A leader invites the store that the membership records, which bypasses point 2. So only the group's first
 * membership change, which an initial member leads, records a store that has acknowledged nothing, and only the first
 * store of its host ({@link PeerIncarnations#storesFor}). A member that stays unrecorded is replaced under a new id,
 * even when it is demoted, because the store of a learner is always recorded.
 * </ol>
 */
public final class InitialMemberChecks {
    private final ActiveReplicas groups;
    private final PeerIncarnations peers;
    private final GroupEvents events;
    private final Outbound outbound;

    public InitialMemberChecks(ActiveReplicas groups, PeerIncarnations peers, GroupEvents events, Outbound outbound) {
        this.groups = groups;
        this.peers = peers;
        this.events = events;
        this.outbound = outbound;
    }

    /** Whether a message is for this replica, and comes from the host and store that are expected for its sender. */
    public boolean isAuthentic(Replica replica, Message message, InboundBatch batch) {
        long bound = peers.initialStores().storeOf(message.groupId(), batch.fromHost);
        boolean counts = bound == 0 ? batch.isFirstStore : bound == batch.fromStore;
        if (replica.acceptSender(message, batch.fromHost, batch.fromStore, counts)) {
            return true;
        }
        // A replica that joined later cannot know the bound stores. It relies on point 2 of the class comment: the
        // sender is active, so its store was accepted.
        boolean accepted = bound == 0
                && !counts
                && replica.acceptSender(message, batch.fromHost, batch.fromStore, true)
                && hasJoined(message.groupId());
        if (accepted) {
            peers.initialStores().rememberActiveStore(message.groupId(), batch.fromHost, batch.fromStore);
        }
        return accepted;
    }

    private boolean hasJoined(long groupId) {
        GroupEvents.Origin origin = events.originOf(groupId);
        return origin != null && origin.initialMembers() == null;
    }

    /** Answers the {@link BootstrapChecks} of a peer. */
    public void onBootstrapQuery(HostMessage.BootstrapQuery query, String host) {
        outbound.send(
                host, new HostMessage.BootstrapAnswer(query.worker(), query.id(), events.knownGroups(query.groups())));
    }

    /** Tells a peer whether its store is accepted as an initial member. Sends no answer if this host cannot decide. */
    public void onQuery(InitialMemberQuery query, String host) {
        Long first = peers.durablePin(host);
        if (first == null || query.store() != peers.latestStoreOf(host)) {
            return;
        }
        GroupEvents.Origin origin = events.originOf(query.groupId());
        boolean isInitialMember = origin != null && origin.initialMembers() != null;
        if (!isInitialMember && first != query.store() && events.wasDeleted(query.groupId(), query.groupUid())) {
            answer(query, host, Verdict.DELETED, null);
        }
        if (origin != null && origin.groupUid() == query.groupUid()) {
            long bound = peers.initialStores().storeOf(query.groupId(), host);
            decide(query, host, origin, bound == 0 ? first : bound);
        }
    }

    private void decide(InitialMemberQuery query, String host, GroupEvents.Origin origin, long countedStore) {
        Replica replica = groups.find(query.groupId(), query.groupUid());
        MembershipEntry committed = replica == null ? null : replica.handle().committedMembership();
        Membership initial = origin.initialMembers();
        if (replica != null && committed != null && committed.index() > 0) {
            Member member = committed.membership().members().get(query.replicaId());
            if (member == null
                    ? query.replicaId() <= committed.membership().highestReplicaId()
                    : member.storeIncarnation() != 0 && member.storeIncarnation() != query.store()) {
                answer(query, host, Verdict.REJECTED, null);
                return;
            }
            if (!query.started() && member != null && member.storeIncarnation() != 0) {
                // The membership records the member's store, so the leader invites the member once the leader is awake.
                groups.touch(replica);
                if (replica.failure() == null && replica.raft().leaderId() == 0 && !member.witness()) {
                    invite(replica, query, host);
                }
                return;
            }
        }
        if (initial == null || !host.equals(initial.voters().get(query.replicaId()))) {
            return;
        }
        if (countedStore != query.store()) {
            answer(query, host, Verdict.REJECTED, null);
            return;
        }
        // An imported group's member must be started by its own import: a bootstrap entry could be mistaken for the
        // imported log.
        boolean mayStart = replica != null && !origin.imported();
        answer(query, host, Verdict.ACCEPTED, mayStart && !query.started() ? initial : null);
    }

    /**
     * Invites a member in place of the leader, whose election may need that member's vote. This is as safe as the
     * leader's invitation: a committed membership records the store, and the store has never had the replica. Term 0
     * makes a replica that has started in the meantime ignore the message.
     */
    private void invite(Replica replica, InitialMemberQuery query, String host) {
        outbound.send(
                host,
                new Message.Invite(
                        query.groupId(),
                        query.groupUid(),
                        replica.key().replicaId(),
                        query.replicaId(),
                        0,
                        query.store()));
    }

    private void answer(InitialMemberQuery query, String host, Verdict verdict, @Nullable Membership initial) {
        outbound.send(
                host,
                new InitialMemberAnswer(
                        query.groupId(), query.groupUid(), query.replicaId(), query.store(), verdict, initial));
    }
}
