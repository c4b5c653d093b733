package io.flotilla;

/** What the group registry knows about a group id; see {@link Groups#state}. */
public enum GroupState {
    /** No group with this id has been created. */
    ABSENT,
    /** The initial members are chosen, and the group is not yet known to have elected a leader. */
    CREATING,
    /** The group exists. It may be unreachable at the moment. */
    ACTIVE,
    /**
     * While the group was being created, it lost the disks of a quorum, or the metadata group was repaired. It becomes
     * active if it elects a leader. Start all hosts. Then repair it if it has data, or else destroy it, and use another
     * id.
     */
    FAILED,
    /** The group was destroyed. Its id cannot be used again. */
    DESTROYED
}
