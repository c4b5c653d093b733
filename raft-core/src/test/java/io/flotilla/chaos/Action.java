package io.flotilla.chaos;

import java.util.Locale;

/**
 * One step of a {@link Schedule}. An action that finds nothing to do is skipped, so every subsequence of a schedule is
 * a schedule too.
 *
 * @param replica the replica that acts, or the sender of a message
 * @param peer the receiver of a message, or the second replica of a membership change; otherwise 0
 */
public record Action(Kind kind, int replica, int peer) {
    /** The leader of an action is the first replica, from the action's own on, that considers itself the leader. */
    public enum Kind {
        /** Delivers the oldest message of a link. */
        DELIVER,
        /** Drops the oldest message of a link. */
        DROP,
        /** Queues a copy of the oldest message of a link. The copy arrives after newer messages. */
        DUPLICATE,
        /** Makes the replica's oldest pending log write durable. */
        SYNC,
        /** Advances the replica's clock to its next timeout. */
        TIMEOUT,
        /** Lets a leader send its heartbeats. */
        HEARTBEAT,
        /** Restarts the replica without its pending log writes. */
        CRASH,
        /** Proposes a command at a leader. */
        PROPOSE,
        /** Starts a linearizable read at the replica. */
        READ,
        /** Asks a leader to swap the roles voter and learner of one or two replicas, by joint consensus. */
        CHANGE;

        public boolean hasPeer() {
            return isOnLink() || this == CHANGE;
        }

        public boolean isOnLink() {
            return this == DELIVER || this == DROP || this == DUPLICATE;
        }
    }

    /** Parses the result of {@link #toString}, such as {@code sync:1} or {@code deliver:1:2}. */
    static Action parse(String text) {
        String[] parts = text.split(":", -1);
        Kind kind = Kind.valueOf(parts[0].toUpperCase(Locale.ROOT));
        return new Action(kind, Integer.parseInt(parts[1]), kind.hasPeer() ? Integer.parseInt(parts[2]) : 0);
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + ":" + replica + (kind.hasPeer() ? ":" + peer : "");
    }
}
