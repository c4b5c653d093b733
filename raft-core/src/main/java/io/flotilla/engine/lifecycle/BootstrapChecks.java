package io.flotilla.engine.lifecycle;

import io.flotilla.ProblemKind;
import io.flotilla.codec.HostMessage.BootstrapAnswer;
import io.flotilla.codec.HostMessage.BootstrapQuery;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.model.Membership;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaPhase;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Before an initial member first becomes active, asks the other initial members whether they have another group with
 * its id. Groups are compared by uid, which membership changes do not alter. Owned by the step worker.
 *
 * <ul>
 * <li>If one has run the same group, the replica becomes active: refusing it would only weaken a running group.
 * <li>Otherwise, if one has run another group, the replica is deleted, so that the host can join that group.
 * <li>If that group has not run, or the replica holds an import, the replica waits, and asks again.
 * <li>A host that is down is skipped, unless it last reported another group with the id ({@link GroupLists}).
 * </ul>
 *
 * <p>A group's only initial member has no other member that could notice a lost disk. So it asks every configured
 * peer, and is deleted if one has run any group with its id: had this store run that group, the replica would not be
 * empty. No peer is skipped while peers refuse this host as wiped, nor while this store is new: it may stand in for a
 * disk that is not mounted.
 *
 * <p>Safety argument. The check only delays or deletes a replica that is not active, and a query changes nothing on the
 * host that answers. A deleted replica was in term 1 with only its bootstrap entry, so it has neither voted nor
 * acknowledged an entry, and its tombstone keeps it from starting again.
 *
 * <p>The check takes one round trip, or about 3 s if a host has just gone down.
 */
public final class BootstrapChecks {
    private static final Logger LOG = LoggerFactory.getLogger(BootstrapChecks.class);
    private static final int RETRIES_PER_SECOND = 1024;

    /** The check of one replica. Each round asks all other initial members, or else all peers. */
    private final class Check implements BootstrapQueries.Question {
        final Control.Start start;
        final BootstrapQuery.Group group;
        /** The hosts that have run another group with the id. They are not skipped while they are down. */
        final List<String> required = new ArrayList<>(0);

        /** The hosts that have answered in any round that they have no such group. */
        final Set<String> answered = new TreeSet<>();
        /** The hosts that a new store must still hear from, as of this round. */
        final Set<String> awaited = new TreeSet<>();

        int unanswered;
        /** Why this round has failed; null so far. */
        @Nullable
        String obstacle;

        boolean otherGroupHasRun;

        Check(Control.Start start) {
            this.start = start;
            this.group = new BootstrapQuery.Group(
                    start.handle().config().groupId(), start.handle().groupUid());
        }

        @Override
        public BootstrapQuery.Group group() {
            return group;
        }

        @Override
        public void onAnswer(String host, BootstrapAnswer.@Nullable Known known) {
            if (known == null) {
                answered.add(host);
            }
            if (known != null && known.hasRun() && known.groupUid() == group.groupUid() && isNewSoleMember(start)) {
                otherGroupHasRun = true;
                obstacle = "host " + host + " has run group " + group.groupId() + " with an earlier store of this host";
            } else if (known != null && known.groupUid() != group.groupUid() && !otherGroupHasRun) {
                otherGroupHasRun = known.hasRun();
                obstacle = "host " + host + " has a conflicting group " + group.groupId() + ", with members "
                        + known.members() + ", which was not bootstrapped from this replica's initial members "
                        + start.handle().membership().voters() + (isEmpty(start.start()) ? "" : " and import");
                if (known.hasRun() && !required.contains(host)) {
                    required.add(host);
                }
            } else if (known != null && known.groupUid() == group.groupUid() && known.hasRun() && isCurrent()) {
                lifecycle.onChecked(start);
            }
            onSettled();
        }

        @Override
        public void onHostDown(String host) {
            if (obstacle == null
                    && (required.contains(host)
                            || peers.incarnations().peerGroups().contains(host, group.groupId()))) {
                obstacle = "host " + host + " had another group " + group.groupId()
                        + " and does not answer, so start that host";
            } else if (obstacle == null
                    && isNewSoleMember(start)
                    && lifecycle.events().isRefusedAsWiped()) {
                obstacle = "peers know this host with an earlier store, so host " + host
                        + " does not say whether it has group " + group.groupId()
                        + "; open this host with joining(true)";
            } else if (isNewSoleMember(start)
                    && !answered.contains(host)
                    && lifecycle.events().isStoreNew()) {
                awaited.add(host);
            }
            onSettled();
        }

        private void onSettled() {
            if (--unanswered == 0 && isCurrent()) {
                decide(this);
            }
        }

        /** Whether the replica still waits. It may have been stopped, deleted or activated. */
        boolean isCurrent() {
            return lifecycle.isChecking(start);
        }
    }

    private final Lifecycle lifecycle;

    private final InitialMemberStarts memberStarts;
    private final BootstrapQueries queries;
    private final Peers peers;
    /** The checks whose last round has failed, oldest first. */
    private final ArrayDeque<Check> failed = new ArrayDeque<>(0);

    public BootstrapChecks(
            Lifecycle lifecycle, InitialMemberStarts memberStarts, BootstrapQueries queries, Peers peers) {

        this.lifecycle = lifecycle;

        this.memberStarts = memberStarts;
        this.queries = queries;
        this.peers = peers;
    }

    /** Whether the replica is an initial member with peers, and its log shows no sign that it was ever active. */
    static boolean isNeeded(Control.Start start, GroupEvents events, AddressBook addresses) {
        if (isNewSoleMember(start)) {
            return !addresses.configuredPeers().isEmpty();
        }
        InitialState state = start.start();
        if (start.waitFor().isEmpty() || state.hardState().vote() != 0) {
            return false;
        }
        if (state.terms().lastIndex() >= state.terms().firstIndex()) {
            return isEmpty(state);
        }
        GroupEvents.Origin origin = events.originOf(start.handle().config().groupId());
        return origin != null && origin.imported();
    }

    /**
     * Whether the replica would bootstrap an empty group alone. A group of the registry does not count, because the
     * registry has checked its id.
     */
    public static boolean isNewSoleMember(Control.Start start) {
        InitialState state = start.start();
        Membership members = start.handle().membership();
        return members.members().size() == 1
                && members.isPlain()
                && state.hardState().vote() == 0
                && state.terms().firstIndex() == 1
                && isEmpty(state);
    }

    private static boolean isEmpty(InitialState state) {
        return state.hardState().term() == 1 && state.terms().lastIndex() == 1;
    }

    /** Begins the checks of the replicas that have become ready for one. Called in every iteration. */
    public void run() {
        for (Control.Start start = lifecycle.takeUnchecked(); start != null; start = lifecycle.takeUnchecked()) {
            beginRound(new Check(start));
        }
        queries.flush();
    }

    private void beginRound(Check check) {
        if (check.isCurrent()) {
            check.obstacle = null;
            check.awaited.clear();
            check.otherGroupHasRun = false;
            List<String> hosts =
                    isNewSoleMember(check.start) ? peers.addresses().configuredPeers() : check.start.waitFor();
            check.unanswered = hosts.size();
            hosts.forEach(host -> queries.add(host, check));
            if (hosts.isEmpty()) {
                decide(check); // the peers' addresses have been removed
            }
        }
    }

    private void decide(Check check) {
        ReplicaHandle handle = check.start.handle();
        if (check.obstacle == null && !check.awaited.isEmpty()) {
            awaitPeers(check);
        } else if (check.obstacle == null) {
            lifecycle.onChecked(check.start);
        } else if (check.otherGroupHasRun && isEmpty(check.start.start())) {
            String reason = check.obstacle + ". This replica was deleted before it served. To add this host to that"
                    + " group, start it with GroupConfig.joining, and call addMember on a member";
            lifecycle
                    .groupLog()
                    .error(LOG, check.group.groupId(), handle.key() + " cannot be an initial member: " + reason);
            lifecycle.onRefused(check.group.groupId(), reason);
            handle.publishRefusal(reason);
            memberStarts.delete(handle);
        } else {
            String reason = isNewSoleMember(check.start) && lifecycle.events().isRefusedAsWiped()
                    ? check.obstacle
                    : check.obstacle + ". The initial members of a group cannot be edited: stop and delete the"
                            + " replicas that were started with the wrong ones, and add their hosts with addMember";
            if (lifecycle.onRefused(check.group.groupId(), reason)) {
                lifecycle.groupLog().warn(LOG, check.group.groupId(), handle.key() + " waits: " + reason);
            }
            handle.publishWaiting(reason);
            failed.add(check);
        }
    }

    /** Requests wait as for any other start, because the peers may only be late. */
    private void awaitPeers(Check check) {
        ReplicaHandle handle = check.start.handle();
        String text = "waiting: this host's store is new, and the configured peers " + check.awaited
                + " have not answered whether they have group " + check.group.groupId()
                + ". If this host has run before, mount its disk, or start the replica with GroupConfig.joining; otherwise start those peers, or list them later";
        if (!text.equals(handle.status().text())) {
            lifecycle.groupLog().warn(LOG, check.group.groupId(), handle.key() + " is " + text);
            handle.publishPhase(ReplicaPhase.CHECKING, ProblemKind.AWAITING_MEMBERS, text);
        }
        failed.add(check);
    }

    /** Called when a connection to or from a peer has been opened. */
    public void onConnected(String host) {
        queries.repeat(host);
        retry(failed.size());
    }

    /** Called about once a second. */
    public void runHousekeeping() {
        queries.repeatOverdue();
        retry(Math.min(RETRIES_PER_SECOND, failed.size()));
        queries.flush();
    }

    private void retry(int count) {
        for (int i = 0; i < count; i++) {
            beginRound(failed.remove());
        }
    }
}
