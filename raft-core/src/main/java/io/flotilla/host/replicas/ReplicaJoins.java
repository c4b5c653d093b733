package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.host.replicas.ReplicaSlot.State;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the replicas to which leaders invite this host, if the application or its resolver wants them. Thread safe.
 */
public final class ReplicaJoins {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaJoins.class);

    private final Engine engine;

    private final LocalReplicas replicas;
    private final ReplicaLifecycle lifecycle;
    private final StartFailures failures;
    private final @Nullable ReplicaResolver resolver;

    public ReplicaJoins(
            Engine engine, LocalReplicas replicas, ReplicaLifecycle lifecycle, @Nullable ReplicaResolver resolver) {

        this.engine = engine;

        this.replicas = replicas;
        this.lifecycle = lifecycle;
        this.failures = lifecycle.failures();
        this.resolver = resolver;
    }

    public void onInvited(Invitation invitation) {
        long groupId = invitation.groupId();
        boolean current =
                isAllowed(invitation) && invitation.replicaId() != invitation.leaderId() && failures.mayJoin(groupId);

        if (current) {
            lifecycle.cleanup.expedite(groupId);
            askResolver(groupId);
        }
        CompletableFuture<@Nullable Void> opened;
        ReplicaSlot slot;
        GroupConfig group;
        synchronized (lifecycle.lock) {
            slot = lifecycle.slots.get(groupId);
            if (!current || slot == null || slot.state() != State.AWAITING_INVITATION || lifecycle.isCancelled(slot)) {
                engine.workers().of(groupId).submit(new Control.Declined(groupId));
                return;
            }
            group = slot.joinSettings();
            opened = slot.beginOpening();
        }
        try {
            lifecycle.starter.validate(group);
            lifecycle.activate(
                    slot,
                    lifecycle.starter.prepareInvited(
                            invitation, group, slot.factory, () -> lifecycle.isCancelled(slot)));
            engine.onJoined();
            LOG.info(
                    "[{}:{}] is joining its group, invited by host {}",
                    groupId,
                    invitation.replicaId(),
                    invitation.leaderHost());
        } catch (FlotillaException e) {
            onJoinFailed(groupId, slot, e);
        } finally {
            lifecycle.endOpening(slot, opened);
        }
    }

    private boolean isAllowed(Invitation invitation) {
        StartRule.Origin origin =
                invitation.initialMembers() == null ? StartRule.Origin.INVITATION : StartRule.Origin.ASSIGNED;
        return lifecycle.decide(origin, invitation.groupId(), invitation.replicaId(), invitation.groupUid())
                == StartRule.Decision.START;
    }

    /** Records a failed join. The leader repeats its invitation, so the join is tried again after a pause. */
    private void onJoinFailed(long groupId, ReplicaSlot slot, FlotillaException cause) {
        synchronized (lifecycle.lock) {
            if (lifecycle.isCancelled(slot)) {
                return;
            }
            if (slot.resolved) {
                lifecycle.slots.remove(groupId);
            }
            if (failures.onJoinFailed(groupId, String.valueOf(cause.getMessage()))) {
                LOG.error("cannot join group {}, and will retry: {}", groupId, cause.getMessage(), cause);
            }
            engine.workers().of(groupId).submit(new Control.Declined(groupId));
        }
    }

    /** Asks the resolver about a group that has no replica here, and registers a join if the resolver accepts. */
    private void askResolver(long groupId) {
        if (resolver == null || !lifecycle.isVacant(groupId)) {
            return;
        }
        try {
            StateMachineFactory factory = resolver.factory(groupId);
            if (factory == null) {
                return;
            }
            GroupConfig settings = resolver.settings(GroupConfig.joining(groupId));
            if (settings.groupId() != groupId) {
                throw new IllegalArgumentException("its settings are for group " + settings.groupId());
            }
            ReplicaSlot slot = new ReplicaSlot(factory, settings);
            slot.resolved = true;
            synchronized (lifecycle.lock) {
                if (lifecycle.isVacant(groupId)) {
                    lifecycle.slots.put(groupId, slot);
                    replicas.remove(groupId);
                }
            }
        } catch (Throwable e) { // user code may throw anything
            if (failures.onJoinFailed(groupId, "the resolver failed, so the invitation is declined: " + e)) {
                LOG.warn("the resolver failed for group {}, so its invitation is declined: {}", groupId, e.toString());
            }
        }
    }

    /** Describes each pending join. */
    public List<String> describePendingJoins() {
        Map<Long, String> lines = new TreeMap<>();
        synchronized (lifecycle.lock) {
            lifecycle.slots.forEach((group, slot) -> {
                if (slot.isJoining()) {
                    lines.put(
                            group,
                            "group " + group
                                    + (failures.hasFailedToJoin(group)
                                            ? " waits for another attempt to join"
                                            : " has not added this host as a member yet"));
                }
            });
        }
        return List.copyOf(lines.values());
    }
}
