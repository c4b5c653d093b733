package io.flotilla.model;

/**
 * Identifies a replica: one member of one group.
 *
 * @param groupId any number chosen by the user, unique in a deployment
 * @param replicaId at least 1; never reused in its group after removal
 */
public record ReplicaKey(long groupId, long replicaId) {
    public ReplicaKey {
        if (replicaId < 1) {
            throw new IllegalArgumentException("replicaId must be at least 1, not " + replicaId);
        }
    }

    /** Returns {@code [group:replica]}, the prefix of log lines and error messages. */
    @Override
    public String toString() {
        return "[" + groupId + ":" + replicaId + "]";
    }
}
