package io.flotilla.schedules;

import java.util.Locale;

/**
 * One step of a {@link Schedule}. An action that finds nothing to do is skipped, so every subsequence of a schedule is
 * a schedule too.
 *
 * @param replica the replica that acts, or the sender of a message
 * @param argument see each {@link Kind}; 0 if the kind has none
 */
public record Action(Kind kind, int replica, int argument) {
    /** The replica that takes an action. */
    public enum Actor {
        /** The receiver of the link from the action's replica to the replica in its argument. */
        RECEIVER,
        /** The action's replica. */
        REPLICA,
        /** The first replica, from the action's own on, that considers itself the leader. */
        LEADER,
        /** All replicas, by a fixed sequence of other actions that begins in any state; see {@link StartingStates}. */
        GROUP
    }

    /** The meaning of an action's argument. */
    public enum Argument {
        NONE,
        /** A replica id. */
        PEER,
        /** Replica ids as decimal digits, such as 134. */
        PEERS,
        /** 0, 1 or 2. */
        CHOICE
    }

    public enum Kind {
        /** Elects the replica unless it leads, as each of these kinds does first. All replicas catch up. */
        START_ELECTED(Actor.GROUP, Argument.NONE),
        /** Elects the replica, which has just appended the joint entry that swaps the roles of the peers. */
        START_JOINING(Actor.GROUP, Argument.PEERS),
        /** As {@link #START_JOINING}, but all replicas have stored the entry, and the leader does not know that yet. */
        START_JOINT(Actor.GROUP, Argument.PEERS),
        /** Elects the replica. The peer misses entries, and all others compact them. */
        START_COMPACTED(Actor.GROUP, Argument.PEER),
        /** Elects the replica, which stores entries alone. The others elect the peer, and commit other entries. */
        START_DIVERGED(Actor.GROUP, Argument.PEER),
        /** As {@link #START_DIVERGED}, but both logs end at the same index. */
        START_TIED(Actor.GROUP, Argument.PEER),
        /** As {@link #START_DIVERGED}, but the peer's log becomes the longer one. */
        START_OVERTAKEN(Actor.GROUP, Argument.PEER),
        /** Elects the replica, which finds out where the peer's log matches. The entries for it are in flight. */
        START_PROBED(Actor.GROUP, Argument.PEER),
        /** Elects the replica, which holds a lease. */
        START_LEASED(Actor.GROUP, Argument.NONE),
        /** Elects the replica, and commits an entry that enables leases. The peer misses that entry. */
        START_LEASE_MISSED(Actor.GROUP, Argument.PEER),
        /** Elects the replica. All rely on pulses, and the peer has received entries that it has yet to sync. */
        START_SUPPORTED(Actor.GROUP, Argument.PEER),

        /** Delivers the oldest message of a link. */
        DELIVER(Actor.RECEIVER, Argument.PEER),
        /** Delivers all messages of a link as the inputs of one iteration, which has one update. */
        DELIVER_ALL(Actor.RECEIVER, Argument.PEER),
        /** Delivers the newest message of a link, before the older ones. */
        DELIVER_NEWEST(Actor.RECEIVER, Argument.PEER),
        /** Drops the oldest message of a link. */
        DROP(Actor.RECEIVER, Argument.PEER),
        /** Drops all messages of a link, and reports the broken connection to the sender. */
        DISCONNECT(Actor.RECEIVER, Argument.PEER),
        /** Queues a copy of the oldest message of a link. The copy arrives after newer messages. */
        DUPLICATE(Actor.RECEIVER, Argument.PEER),
        /** Keeps the oldest message of a link in flight until {@link #DELIVER_DELAYED}. All others overtake it. */
        DELAY(Actor.RECEIVER, Argument.PEER),
        /** Delivers the oldest delayed message of a link. */
        DELIVER_DELAYED(Actor.RECEIVER, Argument.PEER),

        /** Makes the oldest pending log write durable. */
        SYNC(Actor.REPLICA, Argument.NONE),
        /** Makes all pending log writes durable. */
        SYNC_ALL(Actor.REPLICA, Argument.NONE),
        /** Restarts the replica from its snapshot, without its pending log writes. */
        CRASH(Actor.REPLICA, Argument.NONE),
        /** Restarts the replica after a clean stop. */
        RESTART(Actor.REPLICA, Argument.NONE),

        /** Advances the replica's protocol time to its next timeout. */
        TIMEOUT(Actor.REPLICA, Argument.NONE),
        /** Lets a short, medium or long time pass on all clocks. The replica's clock is as slow as leases allow. */
        ELAPSE(Actor.REPLICA, Argument.CHOICE),
        /** Starts an election, regardless of the timer. */
        CAMPAIGN(Actor.REPLICA, Argument.NONE),
        /** Ends the election timeout, as the engine does for a replica that was suspended. */
        ELECTION_DUE(Actor.REPLICA, Argument.NONE),
        /** Sends a pre-vote without an election, as the engine does for a replica that has restarted. */
        ASK_FOR_LEADER(Actor.REPLICA, Argument.NONE),
        /** Reports that the leader is presumed dead. */
        LEADER_LOST(Actor.REPLICA, Argument.NONE),
        /** Resumes the timers after a suspension. */
        RESUME(Actor.REPLICA, Argument.NONE),
        /** Lets a follower and its leader rely on pulses instead of heartbeats. */
        SUPPORT(Actor.REPLICA, Argument.NONE),
        /** Ends a follower's support: on the follower, on its leader as silent, or on its leader as lost. */
        LAPSE(Actor.REPLICA, Argument.CHOICE),

        /** Replays the inputs that the replica has deferred. */
        SWEEP(Actor.REPLICA, Argument.NONE),

        /** Starts a linearizable read. */
        READ(Actor.REPLICA, Argument.NONE),
        /** Saves a snapshot, and compacts all applied entries, all but one, or as many as the protocol allows. */
        COMPACT(Actor.REPLICA, Argument.CHOICE),
        /** Installs the snapshot that the replica has accepted, if it still lacks the snapshot's last entry. */
        INSTALL(Actor.REPLICA, Argument.NONE),

        /** Proposes a block of one to three commands. */
        PROPOSE(Actor.LEADER, Argument.CHOICE),
        HEARTBEAT(Actor.LEADER, Argument.NONE),
        /** Sends the commit index to the members that lack it. */
        SEND_COMMIT(Actor.LEADER, Argument.NONE),
        /** Sends the index that all members have stored. */
        SEND_MATCH(Actor.LEADER, Argument.NONE),
        /** Reports that the peer's response is overdue. */
        OVERDUE(Actor.LEADER, Argument.PEER),
        /** Takes the credit of the link to the peer away, or gives it back. */
        CREDIT(Actor.LEADER, Argument.PEER),
        /** Offers the peer a snapshot, as a leader does by itself for a member that needs compacted entries. */
        OFFER(Actor.LEADER, Argument.PEER),
        /** Transfers the leadership to the peer. */
        TRANSFER(Actor.LEADER, Argument.PEER),
        STEP_DOWN(Actor.LEADER, Argument.NONE),
        /** Steps down, and starts no election for a while. */
        STEP_DOWN_AND_WAIT(Actor.LEADER, Argument.NONE),
        /** Starts a read that the lease serves, if it is valid. */
        LEASE_READ(Actor.LEADER, Argument.NONE),
        /** Sets a long lease, a short one, or none. */
        SET_LEASE(Actor.LEADER, Argument.CHOICE),
        /** Promotes the peers that are learners, and demotes those that are voters, in one change. */
        CHANGE(Actor.LEADER, Argument.PEERS),
        /** Adds a new voter, learner or witness. It starts when the leader invites it. */
        ADD(Actor.LEADER, Argument.CHOICE),
        /** Removes the peer. It stops when it learns of its removal. */
        REMOVE(Actor.LEADER, Argument.PEER),
        /** Records the store incarnations of the members. */
        RECORD_STORES(Actor.LEADER, Argument.NONE);

        final Actor actor;
        final Argument argument;

        Kind(Actor actor, Argument argument) {
            this.actor = actor;
            this.argument = argument;
        }
    }

    /** Whether the {@link Argument#PEERS argument} has this replica id. */
    boolean names(long id) {
        return Integer.toString(argument).contains(Long.toString(id));
    }

    /** Parses the result of {@link #toString}, such as {@code sync:1} or {@code deliver:1:2}. */
    static Action parse(String text) {
        String[] parts = text.split(":", -1);
        Kind kind = Kind.valueOf(parts[0].toUpperCase(Locale.ROOT));
        return new Action(kind, Integer.parseInt(parts[1]), parts.length > 2 ? Integer.parseInt(parts[2]) : 0);
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + ":" + replica
                + (kind.argument == Argument.NONE ? "" : ":" + argument);
    }
}
