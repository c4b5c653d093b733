package io.flotilla.host.recovery;

import io.flotilla.ReplicaResolver;
import io.flotilla.engine.EngineHealth;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.StepWorkers;
import io.flotilla.engine.identity.DestroyedGroups;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.HostCallRouter;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.replicas.Copies;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.model.ReplicaKey;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.report.GroupLog;
import io.flotilla.snapshot.HostSnapshots;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.directory.StateHome;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a host that recovery uses.
 *
 * @param resolver null if the application has none
 * @param deletesState whether the application implements {@link ReplicaResolver#deleteState}
 */
public record RecoveryContext(
        HostNetwork network,
        HostThreads threads,
        EngineHealth health,
        StepWorkers workers,
        DestroyedGroups destroyedGroups,
        GroupLog groupLog,
        HostSnapshots snapshots,
        LocalReplicas replicas,
        ReplicaLifecycle lifecycle,
        RequestIntake requests,
        GroupCalls calls,
        HostCallRouter hostCalls,
        Copies copies,
        @Nullable ReplicaResolver resolver,
        boolean deletesState) {
    String hostId() {
        return network.hostId();
    }

    long nowNs() {
        return network.clock().nanoTime();
    }

    /** Whether the group's replica has failed, or its state machine cannot be opened or restored. */
    boolean hasFailed(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return (handle != null && handle.status().hasFailed())
                || lifecycle.failures().hasFailedToOpen(groupId);
    }

    /** Whether the replica's state disk is so full that it applies no commands as a follower. */
    boolean isStateDiskFull(ReplicaKey key) {
        StateHome home = lifecycle.directories.find(key);
        return home != null && snapshots.space().isStateDiskFull(home.path());
    }

    boolean isDamaged(long groupId) {
        ReplicaHandle handle = replicas.member(groupId);
        return handle != null && handle.isDamaged();
    }

    /**
     * Whether a successor of this replica would start empty. An on-disk state machine needs {@code deleteState} for
     * that, unless the library manages its storage.
     */
    boolean canDeleteState(ReplicaCatalog.Entry entry) {
        return deletesState
                || lifecycle.directories.has(entry.key())
                || entry.isWitness()
                || entry.group.kindCode() != StateMachineKind.ON_DISK.code();
    }

    /** Whether the application's resolver overrides {@code deleteState}, whose default does nothing. */
    public static boolean implementsDeleteState(@Nullable ReplicaResolver resolver) {
        try {
            return resolver != null
                    && !resolver.getClass()
                            .getMethod("deleteState", long.class, long.class)
                            .getDeclaringClass()
                            .equals(ReplicaResolver.class);
        } catch (NoSuchMethodException e) {
            throw new LinkageError("ReplicaResolver has no deleteState", e);
        }
    }
}
