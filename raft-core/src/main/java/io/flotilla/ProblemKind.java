package io.flotilla;

/**
 * The kinds of {@link Problem}, each with its remedy. A path names a page of the manual. Later releases add kinds, so a
 * switch needs a default.
 */
public enum ProblemKind {
    // The host and its disks

    /** The host is closed. Remedy: Fix the cause, and restart. */
    HOST_CLOSED,
    /** The log store or an engine thread has failed, so the host is not live. Remedy: Fix the cause, and restart. */
    HOST_FAILED,
    /** A background thread has died. Remedy: Fix the cause, and restart. */
    THREAD_DIED,
    /**
     * The data directory was rolled back, so its replicas are disabled. Remedy: Rejoin, or recover the data; see
     * {@code operate/troubleshooting.md#a-server-is-disabled} and {@code embed/procedures.md#recover-a-disabled-host}.
     */
    ROLLED_BACK,
    /**
     * A wiped host has bootstrapped a second cluster. Remedy: Rejoin, or recover the data; see
     * {@code operate/troubleshooting.md#a-server-is-disabled} and {@code embed/procedures.md#recover-a-disabled-host}.
     */
    SECOND_CLUSTER,
    /**
     * The server was left out of a recovery, and serves nothing. Remedy: Keep its directory; see
     * {@code operate/quorum-loss.md#a-lost-server-returns}.
     */
    OUTDATED_DATA,
    /**
     * The host's commits take longer than those of its peers. Remedy: Wait. If it lasts, check the disks, the network
     * and the other members.
     */
    HOST_SLOW,
    /** The log's disk is full, so proposals are refused. Remedy: Free space; see {@code operate/disks.md#low-space}. */
    LOG_STORE_FULL,
    /**
     * The log's disk does not answer. After 5 s, the host hands over its leaderships, and is not ready. Remedy: Wait.
     * If it lasts, check the disks, the network and the other members.
     */
    LOG_STORE_STALLED,
    /** The log exceeds its budget. Remedy: Fix the cause that the text names. */
    LOG_OVER_BUDGET,
    /** A replica that cannot apply entries refuses more. Remedy: Fix the cause that the text names. */
    LOG_AT_LIMIT,
    /** A state disk is within its reserve. Remedy: Free space; see {@code operate/disks.md#low-space}. */
    STATE_DISK_LOW,
    /** A replica waits, because its state disk is full. Remedy: Free space; see {@code operate/disks.md#low-space}. */
    PAUSED_FOR_SPACE,
    /** A shared store is damaged. Remedy: Fix the cause that the text names. */
    STORE_DAMAGED,
    /** A shared store refuses writes, or must check its damage. Remedy: Fix the cause, and restart. */
    STORE_NEEDS_RESTART,
    /** A state machine or its store reports a fault. Remedy: Fix the cause that the text names. */
    STORAGE_FAULT,
    /**
     * No replica owns a directory, which is never deleted automatically. Remedy: It may be the last copy. Move it aside
     * once its group has enough replicas.
     */
    UNOWNED_DIRECTORY,
    /** {@code ReplicaResolver.deleteState} fails. Remedy: Fix the cause that the text names. */
    DELETION_FAILED,

    // Peers

    /** A host is not connected. Remedy: Fix the cause that the text names. */
    PEER_DISCONNECTED,
    /**
     * A host has another log store than before. Remedy: Let the host join with {@code addMember}, or mount its former
     * disk.
     */
    PEER_REFUSED,
    /**
     * A host has accepted a connection, but cannot dial back. Remedy: Check this host's advertised address, and the
     * firewall.
     */
    PEER_SILENT,
    /** A peer confirms no data, breaks flow control, or is too far away. Remedy: Fix the cause that the text names. */
    LINK_IMPAIRED,

    // A replica

    /**
     * A replica is starting, or was not started. Remedy: Fix the cause, and call {@code startAll}; {@code stopReplica}
     * leaves the replica stopped. Rebuild it if its data is missing or damaged.
     */
    STARTING,
    /**
     * A replica cannot open, so its host is not ready. Remedy: Fix the cause, and call {@code startAll};
     * {@code stopReplica} leaves the replica stopped. Rebuild it if its data is missing or damaged.
     */
    START_FAILED,
    /**
     * The group has not added this host yet. Remedy: Let the host join with {@code addMember}, or mount its former
     * disk.
     */
    JOIN_PENDING,
    /** A joining replica cannot open. The join is retried. Remedy: Fix the cause that the text names. */
    JOIN_FAILED,
    /** A new group waits for its initial members. Remedy: Start all initial members once. */
    AWAITING_MEMBERS,
    /**
     * Another host has, or may have, this id with other initial members. Remedy: See
     * {@code embed/troubleshooting.md#the-initial-members-were-edited}.
     */
    CONFLICTING_GROUP,
    /**
     * A replica is behind its group, and cannot serve yet. Remedy: Wait. If it lasts, check the disks, the network and
     * the other members.
     */
    CATCHING_UP,
    /**
     * The state machine is slower than the log. Remedy: Wait. If it lasts, check the disks, the network and the other
     * members.
     */
    APPLY_BEHIND,
    /** A replica is disabled until its next start. Remedy: Fix the cause, and restart. */
    REPLICA_FAILED,
    /**
     * A state machine has thrown, or its data cannot be read. Remedy: Fix the cause, and run {@code flotilla resume};
     * rebuild the replica if it fails again. After a full disk, it returns by itself. On a bare host, see
     * {@code embed/troubleshooting.md#a-replica-is-quarantined}.
     */
    QUARANTINED,
    /**
     * The replica was removed, or its group destroyed. Remedy: Let the host join with {@code addMember}, or mount its
     * former disk.
     */
    REMOVED,
    /**
     * The group requires a newer application, so a replica only votes and stores. Remedy: Start the new build; see
     * {@code state-machines/versions.md#if-an-older-build-returns}.
     */
    NEEDS_UPGRADE,
    /**
     * Your code does not return. Its leaderships move, and its thread is replaced. Remedy: Unblock your code, or take a
     * thread dump and restart with a fix.
     */
    STUCK,
    /** Slow lookups or commands hold threads. Remedy: Fix the cause that the text names. */
    SLOW_CALLS,
    /**
     * A start, snapshot or restore has stood still for {@code stuckAfterMs}. After 10 minutes, the last two are
     * {@link #STUCK}. Remedy: Unblock your code, or take a thread dump and restart with a fix.
     */
    NO_PROGRESS,
    /** A deadline stays due. Remedy: Fix the cause that the text names. */
    TIMER_REPEATS,
    /** A checksum of the state is wrong. Remedy: Rebuild the replica; see {@code operate/disks.md#damage}. */
    DAMAGED,
    /**
     * The state machine is not deterministic, or its settings differ. Remedy: Make the state machine deterministic and
     * its settings equal. Rebuild the named replicas; if all are named, first choose the one to keep.
     */
    REPLICAS_DIFFER,
    /**
     * A snapshot fails, so the log may grow. It is retried after 10 to 320 s. Remedy: Fix the cause; {@code snapshot}
     * retries at once. Do not restart an in-memory replica before it has a new snapshot.
     */
    SNAPSHOT_FAILED,
    /**
     * A snapshot's file is missing or damaged. Remedy: Fix the cause; {@code snapshot} retries at once. Do not restart
     * an in-memory replica before it has a new snapshot.
     */
    SNAPSHOT_DAMAGED,
    /**
     * A replica fetches a snapshot, or waits to. Remedy: Wait. If it lasts, check the disks, the network and the other
     * members.
     */
    FETCHING_SNAPSHOT,
    /** A snapshot's transfer has failed, and is retried. Remedy: Fix the cause that the text names. */
    TRANSFER_FAILED,
    /** A replica restores a snapshot. Remedy: Wait. If it lasts, check the disks, the network and the other members. */
    INSTALLING_SNAPSHOT,
    /** A snapshot's restore has failed, and is retried. Remedy: Fix the cause that the text names. */
    RESTORE_FAILED,
    /** A replica is being rebuilt. Remedy: Fix the cause that the text names. */
    REBUILDING,
    /**
     * Groups may lack the voters that this host has lost or deleted. Remedy: Stop no other host until the replicas are
     * replaced.
     */
    REPLICAS_LOST,

    // A group

    /** No leader is known. Remedy: Wait. If it lasts, check the disks, the network and the other members. */
    NO_LEADER,
    /**
     * Most servers of a group are down. Remedy: Start the servers with their disks mounted. If those are lost, see
     * {@code operate/quorum-loss.md}.
     */
    NO_QUORUM,
    /**
     * Most servers have restarted without their disks. Remedy: Start the servers with their disks mounted. If those are
     * lost, see {@code operate/quorum-loss.md}.
     */
    QUORUM_LOST,
    /**
     * Entries wait for a quorum or for the log store. Remedy: Wait. If it lasts, check the disks, the network and the
     * other members.
     */
    COMMIT_PENDING,
    /** The leader is handing over. Remedy: Wait. If it lasts, check the disks, the network and the other members. */
    LEADER_TRANSFER,
    /**
     * Only a witness keeps up with the leader. Remedy: Wait. If it lasts, check the disks, the network and the other
     * members.
     */
    SINGLE_COPY,
    /**
     * A member does not answer its leader. Remedy: Wait. If it lasts, check the disks, the network and the other
     * members.
     */
    MEMBER_SILENT,
    /**
     * A member lags, or needs a snapshot. Remedy: Wait. If it lasts, check the disks, the network and the other
     * members.
     */
    MEMBER_BEHIND,
    /**
     * A member's lag has not shrunk for 30 s. Remedy: Reduce the writes, check the member's disk and link, free space,
     * or raise the log budget or {@code maxBytesInMemory}.
     */
    CANNOT_CATCH_UP,
    /**
     * The writes during a transfer exceed the log budget, or the heap for the log's index. Remedy: Reduce the writes,
     * check the member's disk and link, free space, or raise the log budget or {@code maxBytesInMemory}.
     */
    TRANSFER_OVER_BUDGET,
    /** A group lacks a replica. Remedy: Stop no other host until the replicas are replaced. */
    TOO_FEW_COPIES,
    /**
     * Quarantines have stopped a majority. Remedy: See {@code operate/troubleshooting.md#a-command-stops-its-group}.
     */
    GROUP_STOPPED,
    /**
     * A command has thrown. Only administrators see this. Remedy: See
     * {@code operate/troubleshooting.md#a-command-stops-its-group}.
     */
    COMMAND_FAILED,
    /**
     * Groups or keys have no replica left. Remedy: Mount a disk that has one, restore a backup, or
     * {@code operate/quorum-loss.md#4-give-up-what-has-no-copy}.
     */
    DATA_LOST,

    // Placement

    /**
     * Placement cannot add, move or remove a replica. Remedy: Free space, or add a host; see
     * {@code embed/troubleshooting.md#placement-does-not-finish}.
     */
    MOVE_BLOCKED,
    /**
     * A host gets no replicas for a while, because one could not join it. Remedy: Fix the cause that the text names.
     */
    HOST_AVOIDED,
    /** Placement cannot create, name or destroy a group. Remedy: Fix the cause that the text names. */
    REGISTRY_BLOCKED,
    /** Groups have the same name after a repair. Remedy: Fix the cause that the text names. */
    NAME_CONFLICT,

    // Servers

    /**
     * The initial members have empty directories. Remedy: Mount the disks. Only for a new cluster, run {@code flotilla
     * init}.
     */
    AWAITING_INIT,
    /** A server has not joined, or cannot follow its cluster. Remedy: Fix the cause that the text names. */
    SERVER_NOT_JOINED,
    /** A removed server still runs. Remedy: Stop that server, and ask another seed. */
    SERVER_REMOVED,
    /**
     * A server does not answer. Remedy: Start the server with its disk mounted,
     * {@code operate/disks.md#replace-a-lost-disk}, or {@code operate/grow-and-resize.md#remove-a-server}.
     */
    SERVER_DOWN,
    /**
     * A server that is down may have the last copy of a group. Remedy: Keep its directories. If it is refused, include
     * it in {@code flotilla recover}.
     */
    DOWN_WITH_NEEDED_DATA,
    /**
     * A server that is down may have groups that a recovery has forgotten. Remedy: If it is refused, see
     * {@code operate/quorum-loss.md#a-lost-server-returns}.
     */
    DOWN_WITH_UNKNOWN_DATA,
    /**
     * A server that is down has the data of another cluster or recovery plan. Remedy: Keep its directories, and do as
     * the refusal says.
     */
    DOWN_WITH_FOREIGN_DATA,
    /**
     * Every group runs without a server that is down. Remedy: If it is refused, or its disk is lost, move its
     * directories aside and start it. Do not delete them.
     */
    DOWN_AND_REPLACEABLE,
    /**
     * The server that answered is cut off, or has not heard from all. Remedy: Ask another seed. Check addresses and
     * certificates. If the other servers have lost their disks, recover.
     */
    STATUS_INCOMPLETE,
    /**
     * The metadata group does not answer. Other groups may serve. Remedy: Start the servers with their disks mounted.
     * If those are lost, see {@code operate/quorum-loss.md}.
     */
    METADATA_UNAVAILABLE,
    /**
     * A recovery waits for its survivors. Remedy: Run {@code flotilla recover} on all survivors, or name them with
     * {@code flotilla shards --survivors}.
     */
    RECOVERY_PENDING,
    /** The server's clock differs from the others. Remedy: Fix the cause that the text names. */
    CLOCK_WRONG,

    // Shards

    /**
     * The groups compare what they hold, after their creation, a recovery or a restore. Remedy: Start the server with
     * its disk mounted, {@code operate/disks.md#replace-a-lost-disk}, or
     * {@code operate/grow-and-resize.md#remove-a-server}.
     */
    RECONCILING,
    /**
     * A group does not answer. Remedy: Start the servers with their disks mounted. If those are lost, see
     * {@code operate/quorum-loss.md}.
     */
    SHARD_UNAVAILABLE,
    /**
     * A resize or an upgrade cannot continue. Remedy: Run {@code flotilla shards}; see
     * {@code operate/grow-and-resize.md#change-the-number-of-groups}.
     */
    SHARD_WORK_WAITS,
    /**
     * Moves wait for a backup. After an interrupted one, they continue within a minute. Remedy: Wait. If it lasts,
     * check the disks, the network and the other members.
     */
    MOVES_SUSPENDED,
    /** A resize has left keys behind. Remedy: Shrink the keys below 16 MiB, and resize again. */
    KEYS_TOO_LARGE,
    /** The data belongs to another kind of application. Remedy: Fix the cause that the text names. */
    WRONG_BUILD,
    /** Events are not delivered. Remedy: See {@code operate/troubleshooting.md#events-or-messages-wait}. */
    EVENTS_WAIT,
    /**
     * Messages are not delivered. Remedy: Bring the receiver's group back, fix its handler, or require the message's
     * version.
     */
    MESSAGES_WAIT,
    /** Handlers of entities do not return. Remedy: Unblock your code, or take a thread dump and restart with a fix. */
    HANDLER_HUNG,

    // Others

    /** A {@code ServerExtension} reports a problem. Remedy: Fix the cause that the text names. */
    EXTENSION,
    /** A certificate or an address needs attention. Remedy: Fix the cause that the text names. */
    WARNING,
    /** Counts the problems that a list leaves out. Remedy: Read the server's log. */
    OMITTED,
    /** The problem comes from another release. Remedy: Fix the cause that the text names. */
    UNKNOWN
}
