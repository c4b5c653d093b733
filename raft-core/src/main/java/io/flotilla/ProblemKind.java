package io.flotilla;

/**
 * The kinds of {@link Problem}, each with its remedy. A path names a page of the manual. Later releases add kinds, so a
 * switch needs a default.
 */
public enum ProblemKind {
    // The host and its disks

    /** The host is closed. Remedy: Open it again. */
    HOST_CLOSED,
    /** The log store or an engine thread has failed, so the host is not live. Remedy: Fix the cause, and restart. */
    HOST_FAILED,
    /** A background thread has died. Remedy: Restart the host. */
    THREAD_DIED,
    /**
     * The data directory was rolled back, so its replicas are disabled. Remedy: Rejoin, or recover its data:
     * {@code operate/troubleshooting.md#a-server-is-disabled}, {@code embed/procedures.md#recover-a-disabled-host}.
     */
    ROLLED_BACK,
    /** A wiped host has bootstrapped a second cluster. Remedy: As for {@link #ROLLED_BACK}. */
    SECOND_CLUSTER,
    /**
     * The server was left out of a recovery, and serves nothing. Remedy: Keep its directory:
     * {@code operate/quorum-loss.md#a-lost-server-returns}.
     */
    OUTDATED_DATA,
    /** Its commits take longer than those of its peers. Remedy: Check its disk and its distance. */
    HOST_SLOW,
    /** The log's disk is full, so proposals are refused. Remedy: Free space. */
    LOG_STORE_FULL,
    /**
     * The log's disk does not answer. After 5 s, the host hands over its leaderships, and is not ready. Remedy: Check
     * the disk.
     */
    LOG_STORE_STALLED,
    /** The log exceeds its budget. Remedy: Fix the snapshots or the member that the text names, or raise the budget. */
    LOG_OVER_BUDGET,
    /** A replica that cannot apply entries refuses more. Remedy: Fix its restore, upgrade the host, or rebuild it. */
    LOG_AT_LIMIT,
    /** A state disk is within its reserve. Remedy: See {@code operate/disks.md#low-space}. */
    STATE_DISK_LOW,
    /** A replica waits, because its state disk is full. Remedy: Free space, or rebuild it. */
    PAUSED_FOR_SPACE,
    /** A shared store is damaged. Remedy: Follow the text: {@code state-machines/rocksdb.md#repair-damage}. */
    STORE_DAMAGED,
    /** A shared store refuses writes, or must check its damage. Remedy: Restart the process. */
    STORE_NEEDS_RESTART,
    /** A state machine or its store reports a fault. Remedy: Follow the text. */
    STORAGE_FAULT,
    /**
     * No replica owns a directory. It may be the last copy, so it stays. Remedy: Move it aside once its group has
     * enough replicas.
     */
    UNOWNED_DIRECTORY,
    /** {@code ReplicaResolver.deleteState} fails. Remedy: Fix it; it is retried. */
    DELETION_FAILED,

    // Peers

    /** A host is not connected. Remedy: Start it, or fix the cause in the text. */
    PEER_DISCONNECTED,
    /** A host has another log store than before. Remedy: Mount its disk, or let it rejoin. */
    PEER_REFUSED,
    /**
     * A host has accepted a connection, but cannot dial back. Remedy: Check this host's advertised address, and the
     * firewall.
     */
    PEER_SILENT,
    /**
     * A peer confirms no data, breaks flow control, or is too far away. Remedy: Check the network, or raise the
     * election timeout.
     */
    LINK_IMPAIRED,

    // A replica

    /** A replica has not started yet. Remedy: Wait, or call {@code startAll}. */
    STARTING,
    /**
     * A replica cannot open, so its host is not ready. Remedy: Fix the cause, and repeat {@code startAll};
     * {@code stopReplica} leaves it stopped. Rebuild it if its data is missing or damaged.
     */
    START_FAILED,
    /** The group has not added this host yet. Remedy: Call {@code addMember}. */
    JOIN_PENDING,
    /** A joining replica cannot open. Remedy: Fix the cause; the join is retried. */
    JOIN_FAILED,
    /** A new group waits for its initial members. Remedy: Start them all once. */
    AWAITING_MEMBERS,
    /**
     * Another host has, or may have, this id with other initial members. Remedy: See
     * {@code embed/troubleshooting.md#the-initial-members-were-edited}.
     */
    CONFLICTING_GROUP,
    /** A replica is behind its group, and cannot serve yet. Remedy: Wait. */
    CATCHING_UP,
    /** The state machine is slower than the log. Remedy: Check its disk and its code. */
    APPLY_BEHIND,
    /** A replica is disabled until its next start. Remedy: Fix the cause, and restart it. */
    REPLICA_FAILED,
    /**
     * A state machine has thrown, or its data cannot be read. Remedy: Fix the cause, and resume the replica; rebuild it
     * if it fails again. After a full disk, it returns by itself. See
     * {@code embed/troubleshooting.md#a-replica-is-quarantined}.
     */
    QUARANTINED,
    /** The replica was removed, or its group destroyed. Remedy: Let it rejoin if you need it. */
    REMOVED,
    /**
     * The group requires a newer application, so a replica only votes and stores. Remedy: Start the new build:
     * {@code state-machines/versions.md#if-an-older-build-returns}.
     */
    NEEDS_UPGRADE,
    /**
     * Your code does not return. Its leaderships move, and its thread is replaced. Remedy: Unblock it, or take a thread
     * dump and restart with a fix.
     */
    STUCK,
    /** Slow lookups or commands hold threads. Remedy: Shorten them. */
    SLOW_CALLS,
    /**
     * A start, snapshot or restore has stood still for {@code stuckAfterMs}. After 10 minutes, the last two are
     * {@link #STUCK}. Remedy: Unblock it, or restart.
     */
    NO_PROGRESS,
    /** A deadline stays due. Remedy: Remove it in {@code onTimer}. */
    TIMER_REPEATS,
    /** A checksum of the state is wrong. Remedy: Rebuild the replica: {@code operate/disks.md#damage}. */
    DAMAGED,
    /**
     * The state machine is not deterministic, or its settings differ. Remedy: Fix that, and rebuild the named replicas.
     * If all are named, first choose the one to keep.
     */
    REPLICAS_DIFFER,
    /**
     * A snapshot fails, so the log may grow. It is retried after 10 to 320 s. Remedy: Fix the cause; {@code snapshot}
     * retries at once.
     */
    SNAPSHOT_FAILED,
    /** A snapshot's file is missing or damaged. Remedy: Do not restart an in-memory replica before it has a new one. */
    SNAPSHOT_DAMAGED,
    /** A replica fetches a snapshot, or waits to. Remedy: Wait. */
    FETCHING_SNAPSHOT,
    /** That transfer has failed, and is retried. Remedy: Fix the cause. */
    TRANSFER_FAILED,
    /** A replica restores a snapshot. Remedy: Wait. */
    INSTALLING_SNAPSHOT,
    /** That restore has failed, and is retried. Remedy: Fix the cause. */
    RESTORE_FAILED,
    /** A replica is being rebuilt. Remedy: Wait, or fix the cause in the text. */
    REBUILDING,
    /**
     * Groups may lack the voters that this host has lost or deleted. Remedy: Stop no other host until they are
     * replaced.
     */
    REPLICAS_LOST,

    // A group

    /** No leader is known. Remedy: If this lasts, check the network and the other voters. */
    NO_LEADER,
    /**
     * Most servers of a group are down. Remedy: Start them. If they are lost, recover: {@code operate/quorum-loss.md}.
     */
    NO_QUORUM,
    /** Most servers have restarted without their disks. Remedy: Mount the disks, or recover. */
    QUORUM_LOST,
    /** Entries wait for a quorum or for the log store. Remedy: Check the members and their disks. */
    COMMIT_PENDING,
    /** The leader is handing over. Remedy: Wait. */
    LEADER_TRANSFER,
    /** Only a witness keeps up with the leader. Remedy: Bring back another full replica. */
    SINGLE_COPY,
    /** A member does not answer its leader. Remedy: Check its host. */
    MEMBER_SILENT,
    /** A member lags, or needs a snapshot. Remedy: If this lasts, read its host's problems. */
    MEMBER_BEHIND,
    /** A member's lag has not shrunk for 30 s. Remedy: Reduce the writes, or check its disk and its link. */
    CANNOT_CATCH_UP,
    /**
     * The writes during a transfer exceed the log budget, or the heap for the log's index. Remedy: Raise the budget or
     * {@code maxBytesInMemory}, or free space.
     */
    TRANSFER_OVER_BUDGET,
    /** A group lacks a replica. Remedy: Stop none of its hosts until it is replaced. */
    TOO_FEW_COPIES,
    /**
     * Quarantines have stopped a majority. Remedy: Deploy a fix:
     * {@code operate/troubleshooting.md#a-command-stops-its-group}.
     */
    GROUP_STOPPED,
    /** A command has thrown. Only administrators see this. Remedy: As for {@link #GROUP_STOPPED}. */
    COMMAND_FAILED,
    /**
     * Groups or keys have no replica left. Remedy: Mount a disk that has one, restore a backup, or
     * {@code operate/quorum-loss.md#4-give-up-what-has-no-copy}.
     */
    DATA_LOST,

    // Placement

    /**
     * Placement cannot add, move or remove a replica. Remedy: Fix the cause, free space, or add a host:
     * {@code embed/troubleshooting.md#placement-does-not-finish}.
     */
    MOVE_BLOCKED,
    /** A host gets no replicas for a while, because one could not join it. Remedy: Fix the cause. */
    HOST_AVOIDED,
    /** Placement cannot create, name or destroy a group. Remedy: Follow the text. */
    REGISTRY_BLOCKED,
    /** Groups have the same name after a repair. Remedy: Destroy all but one. */
    NAME_CONFLICT,

    // Servers

    /**
     * The initial members have empty directories. Remedy: Mount their disks. Only for a new cluster, run
     * {@code flotilla init}.
     */
    AWAITING_INIT,
    /** A server has not joined, or cannot follow its cluster. Remedy: Wait, or fix the cause in the text. */
    SERVER_NOT_JOINED,
    /** A removed server still runs. Remedy: Stop it, and ask another seed. */
    SERVER_REMOVED,
    /**
     * A server does not answer. Remedy: Start it with its disk mounted, {@code operate/disks.md#replace-a-lost-disk},
     * or {@code operate/grow-and-resize.md#remove-a-server}.
     */
    SERVER_DOWN,
    /**
     * The server that answered is cut off, or has not heard from all. Remedy: Ask again, or ask another seed. Check
     * addresses and certificates. If the others have lost their disks, recover.
     */
    STATUS_INCOMPLETE,
    /** The metadata group does not answer. Other groups may serve. Remedy: As for {@link #NO_QUORUM}. */
    METADATA_UNAVAILABLE,
    /**
     * A recovery waits for its survivors. Remedy: Run {@code flotilla recover} on all, or name them with
     * {@code flotilla shards --survivors}.
     */
    RECOVERY_PENDING,
    /** The server's clock differs from the others. Remedy: Synchronize the clocks. */
    CLOCK_WRONG,

    // Shards

    /**
     * The groups compare what they hold, after their creation, a recovery or a restore. Remedy: Start or remove every
     * server that is down.
     */
    RECONCILING,
    /** A group does not answer. Remedy: Start its servers. */
    SHARD_UNAVAILABLE,
    /**
     * A resize or an upgrade cannot continue. Remedy: Run {@code flotilla shards}:
     * {@code operate/grow-and-resize.md#change-the-number-of-groups}.
     */
    SHARD_WORK_WAITS,
    /** Moves wait for a backup. Remedy: Wait. After an interrupted one, they continue within a minute. */
    MOVES_SUSPENDED,
    /** A resize has left keys behind. Remedy: Shrink them below 16 MiB, and resize again. */
    KEYS_TOO_LARGE,
    /** The data belongs to another kind of application. Remedy: Start the right build. */
    WRONG_BUILD,
    /** Events are not delivered. Remedy: See {@code operate/troubleshooting.md#events-or-messages-wait}. */
    EVENTS_WAIT,
    /**
     * Messages are not delivered. Remedy: Bring the receiver's group back, fix its handler, or require the message's
     * version.
     */
    MESSAGES_WAIT,
    /** Handlers of entities do not return. Remedy: Fix them, and restart. */
    HANDLER_HUNG,

    // Others

    /** A {@code ServerExtension} reports a problem. Remedy: Follow the text. */
    EXTENSION,
    /** A certificate or an address needs attention. Remedy: Follow the text. */
    WARNING,
    /** Counts the problems that a list leaves out. Remedy: Read the host's log. */
    OMITTED,
    /** The problem comes from another release. Remedy: Follow the text. */
    UNKNOWN
}
