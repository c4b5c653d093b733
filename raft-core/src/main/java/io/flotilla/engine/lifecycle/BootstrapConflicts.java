package io.flotilla.engine.lifecycle;

import io.flotilla.ProblemKind;
import io.flotilla.codec.HostMessage;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.Message;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.Symptom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects conflicting groups with the same id, bootstrapped with different initial members. Hosts notify each other
 * when one group's messages reach the other. A group without commands yields to one that has commands or knows more
 * hosts; otherwise an operator must choose. Owned by the step worker.
 */
public final class BootstrapConflicts {
    private static final Logger LOG = LoggerFactory.getLogger(BootstrapConflicts.class);
    /**
     * The minimum time between two conflict reports. The members of a conflicting group send many messages a second.
     */
    private static final long NOTICE_INTERVAL_NS = 100_000_000;

    private final ActiveReplicas groups;
    private final Lifecycle lifecycle;
    private final Timers timers;
    private final Outbound outbound;
    /** The groups whose conflict has been logged. */
    private final TreeSet<Long> logged = new TreeSet<>();

    private long nextNs;

    public BootstrapConflicts(ActiveReplicas groups, Lifecycle lifecycle, Timers timers, Outbound outbound) {
        this.groups = groups;
        this.lifecycle = lifecycle;
        this.timers = timers;
        this.outbound = outbound;
        this.nextNs = timers.nowNs();
    }

    /** Called when a peer has sent a message for a group incarnation that has no replica here. */
    public void onUnknownGroupMessage(Message message, String fromHost) {
        ReplicaHandle ours = find(message.groupId());
        if (ours != null && ours.groupUid() != message.groupUid() && timers.nowNs() - nextNs >= 0) {
            nextNs = timers.nowNs() + NOTICE_INTERVAL_NS;
            reportConflict(ours, fromHost, false);
        }
    }

    /** Called when a peer reports a different group with the same id. */
    public void onConflict(HostMessage.BootstrapConflict other, String fromHost) {
        ReplicaHandle ours = find(other.groupId());
        if (ours == null || ours.groupUid() == other.groupUid()) {
            return; // if the uids are equal, a stray message caused the report
        }
        if (!other.isAnswer()) {
            reportConflict(ours, fromHost, true);
        }
        Membership members = ours.membership();
        String message = "host " + fromHost + " has a conflicting group " + other.groupId() + ", with members "
                + other.membership().voters() + " where this host has " + members.voters()
                + ": they were bootstrapped with different members, and one must be discarded";
        if (logged.add(other.groupId())) {
            lifecycle.groupLog().error(LOG, other.groupId(), message);
        }
        boolean isKnown = members.all().containsValue(fromHost);
        Replica running = groups.find(other.groupId());
        if (running == null) {
            ours.publishWaiting(message);
        } else if (isEmpty(running) && (other.hasCommands() || !isKnown)) {
            running.disable(ProblemKind.CONFLICTING_GROUP, message, null);
        } else {
            running.overrideStatus(new Symptom(ProblemKind.CONFLICTING_GROUP, 0, fromHost, message));
        }
    }

    /** The group's local replica, if it is active or waiting for the other initial members; otherwise null. */
    private @Nullable ReplicaHandle find(long groupId) {
        Replica running = groups.find(groupId);
        if (running == null) {
            return lifecycle.waitingReplica(groupId);
        }
        return running.failure() == null ? running.handle() : null;
    }

    private void reportConflict(ReplicaHandle ours, String host, boolean isAnswer) {
        outbound.send(
                host,
                new HostMessage.BootstrapConflict(
                        ours.config().groupId(), ours.groupUid(), hasCommands(ours), isAnswer, ours.membership()));
    }

    /** Any unapplied entry after the bootstrap entry may be an acknowledged command, for example after a restart. */
    private static boolean isEmpty(Replica replica) {
        return !hasCommands(replica.handle()) && replica.raft().lastIndex() <= Math.max(1, replica.appliedIndex());
    }

    private static boolean hasCommands(ReplicaHandle replica) {
        return replica.machine().commandIndex() > 0;
    }
}
