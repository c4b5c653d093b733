package io.flotilla;

/** What the group registry knows about a group id; see {@link Groups#state}. */
public enum GroupState {
    /** No group with this id has been created. */
    ABSENT,
    /** The initial members are chosen, and the group is not yet known to have elected a leader. */
    CREATING,
    /** The group exists. It may be unreachable at the moment. */
    ACTIVE,
    /** The group lost the disks of a quorum while it was being created. Destroy it, and use another id. */
    FAILED,
    /** The group was destroyed. Its id cannot be used again. */
    DESTROYED
}
