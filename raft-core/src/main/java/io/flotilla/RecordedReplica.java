package io.flotilla;

import io.flotilla.statemachine.StateMachineKind;
import org.jspecify.annotations.Nullable;

/**
 * A replica that is recorded in a host's data directory.
 *
 * @param groupId the group
 * @param replicaId the replica
 * @param kind the kind of its state machine; null for a witness
 * @param started whether the replica is started, even if it has since failed
 */
public record RecordedReplica(
        long groupId, long replicaId, @Nullable StateMachineKind kind, boolean started) {}
