package io.flotilla;

import io.flotilla.config.GroupConfig;
import io.flotilla.statemachine.StateMachineFactory;
import org.jspecify.annotations.Nullable;

/**
 * Lets a host create and delete replicas by itself; see {@link io.flotilla.config.NodeHostConfig.Builder#resolver}.
 * Methods may be called concurrently for different groups. They may block, but must not wait for the host.
 */
@FunctionalInterface
public interface ReplicaResolver {
    /**
     * Returns the state machine factory of a group, or null to decline it. A leader repeats a declined invitation with
     * every heartbeat. A witness is accepted in the same way, but does not use the factory.
     */
    @Nullable
    StateMachineFactory factory(long groupId);

    /**
     * Returns the election timeout of placement's metadata group in milliseconds. Raise it with that of the other
     * groups on long links; a value below the default has no effect. Called on any thread, each time that group's
     * replica starts.
     */
    default int placementElectionTimeoutMs() {
        return GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS;
    }

    /**
     * Whether the application may be about to create this group, as during a cluster's first start. The calls of
     * clients then wait for it, and do not fail with {@link FlotillaException.UnknownGroup}. Must not block.
     */
    default boolean expects(long groupId) {
        return false;
    }

    /**
     * Returns the election timeout in milliseconds that replaces that of every replica when it starts, including
     * recorded ones; 0, the default, replaces none. The replica stores it. It must be more than twice the heartbeat
     * interval.
     */
    default int electionTimeoutMs() {
        return 0;
    }

    /** Returns the settings of a new replica. Only its timeouts and limits may differ from {@code defaults}. */
    default GroupConfig settings(GroupConfig defaults) {
        return defaults;
    }

    /**
     * Deletes what the state machine of a replica keeps on disk, after the replica was removed, deleted or destroyed.
     * The state machine is closed, and no new replica of the group starts before this has returned normally. It must be
     * idempotent: it is called again 1 to 64 s after an exception, and after a crash when the host is next opened.
     */
    default void deleteState(long groupId, long replicaId) throws Exception {}

    /** Returns the name of a group in the host's log of leaders and outages; by default its id. It must not block. */
    default String groupName(long groupId) {
        return Long.toString(groupId);
    }
}
