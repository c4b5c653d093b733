package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.rsm.UserExceptions;
import io.flotilla.statemachine.StateMachineFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Starts the replicas to which leaders invite this host, if the application or its resolver wants them. Thread safe.
 */
public final class ReplicaJoins {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaJoins.class);

    private final Engine engine;

    private final ReplicaLifecycle lifecycle;
    private final StartFailures failures;
    private final @Nullable ReplicaResolver resolver;

    public ReplicaJoins(Engine engine, ReplicaLifecycle lifecycle, @Nullable ReplicaResolver resolver) {
        this.engine = engine;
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
        ReplicaSlots.Join join = lifecycle.slots.beginJoin(groupId, current);
        if (join == null) {
            return;
        }
        ReplicaSlot slot = join.opening().slot();
        GroupConfig group = join.settings();
        try {
            lifecycle.starter.validate(group);
            lifecycle.cleanup.requireDeleted(groupId);
            lifecycle.slots.activate(
                    slot,
                    lifecycle.starter.prepareInvited(
                            invitation, group, slot.factory, () -> lifecycle.slots.isCancelled(slot)));
            engine.onJoined();
            String line = "[" + groupId + ":" + invitation.replicaId() + "] is joining its group, invited by host "
                    + invitation.leaderHost();
            engine.groupLog().info(LOG, groupId, line);
        } catch (FlotillaException e) {
            if (lifecycle.slots.onJoinFailed(groupId, slot, UserExceptions.messageOf(e))) {
                String line = "cannot join group " + groupId + ", and will retry: " + e.getMessage();
                engine.groupLog().log(LOG, Level.ERROR, groupId, line, e);
            }
        } finally {
            lifecycle.slots.endOpening(join.opening());
        }
    }

    private boolean isAllowed(Invitation invitation) {
        StartRule.Origin origin =
                invitation.initialMembers() == null ? StartRule.Origin.INVITATION : StartRule.Origin.ASSIGNED;
        return lifecycle.checks.decide(origin, invitation.groupId(), invitation.replicaId(), invitation.groupUid())
                == StartRule.Decision.START;
    }

    /** Asks the resolver about a group that has no replica here, and registers a join if the resolver accepts. */
    private void askResolver(long groupId) {
        if (resolver == null || !lifecycle.slots.isVacant(groupId)) {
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
            lifecycle.slots.addResolved(settings, factory);
        } catch (Throwable e) { // user code may throw anything
            if (failures.onJoinFailed(
                    groupId, "the resolver failed, so the invitation is declined: " + UserExceptions.describe(e))) {
                String line = "the resolver failed for group " + groupId + ", so its invitation is declined: " + e;
                engine.groupLog().warn(LOG, groupId, line);
            }
        }
    }
}
