package io.flotilla.example.kv.server;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections of a port. A connection is pending until its first request is admitted. Pending connections
 * have a limit of their own, at which the oldest is closed. So a new connection can always present its request, and a
 * probe can be answered without admission. Thread safe; call the static methods on the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // closing a connection needs no result
public final class ConnectionLimit {
    private static final AttributeKey<Slot> SLOT = AttributeKey.valueOf(ConnectionLimit.class, "slot");

    private final int maxConnections;

    /** Oldest first. Includes the refused connections that linger. */
    private final Set<Channel> pending = new LinkedHashSet<>();

    /** Excludes exempt connections. It can exceed the limit when their exemptions end. */
    private final Set<Channel> admitted = new HashSet<>();

    /** @param maxConnections the limit on admitted connections, and that on pending ones */
    ConnectionLimit(int maxConnections) {
        this.maxConnections = maxConnections;
    }

    /**
     * Counts a connection against the limit, unless it counts already. At the limit, it replaces the connection that
     * has been idle longest.
     *
     * @return false if none is idle; the caller must send an error and close the connection
     */
    public static boolean admit(Channel channel) {
        Slot slot = channel.attr(SLOT).get();
        return slot == null || slot.admit();
    }

    /**
     * Stops counting an admitted connection, until the returned task is run. The caller must apply a limit of its own.
     */
    public static Runnable exempt(Channel channel) {
        Slot slot = channel.attr(SLOT).get();
        if (slot == null) {
            return () -> {};
        }
        slot.release();
        return slot::reclaim;
    }

    /** Adds a new connection as pending. */
    void add(Channel channel) {
        Slot slot = new Slot(channel);
        channel.attr(SLOT).set(slot);
        Channel oldest = null;
        synchronized (this) {
            if (pending.size() >= maxConnections) {
                oldest = pending.iterator().next();
                pending.remove(oldest);
            }
            pending.add(channel);
        }
        channel.closeFuture().addListener(closed -> slot.release());
        if (oldest != null) {
            oldest.close();
        }
    }

    private boolean tryAdmit(Channel channel) {
        Channel idlest = null;
        synchronized (this) {
            if (!pending.contains(channel)) {
                return false; // it is being closed, so its request must not run
            }
            if (admitted.size() >= maxConnections) {
                idlest = longestIdle();
                if (idlest == null) {
                    return false;
                }
                admitted.remove(idlest);
            }
            pending.remove(channel);
            admitted.add(channel);
        }
        if (idlest != null) {
            idlest.close();
        }
        return true;
    }

    private @Nullable Channel longestIdle() {
        Channel idlest = null;
        long sinceNs = TimeoutHandler.BUSY;
        for (Channel channel : admitted) {
            long idleNs = TimeoutHandler.idleSinceNs(channel);
            if (idleNs != TimeoutHandler.BUSY && (idlest == null || idleNs - sinceNs < 0)) {
                idlest = channel;
                sinceNs = idleNs;
            }
        }
        return idlest;
    }

    /**
     * One connection's place. It is counted while every release has been reclaimed. Owned by the connection's event
     * loop.
     */
    private final class Slot {
        private final Channel channel;
        private boolean isAdmitted;
        private int releases;

        Slot(Channel channel) {
            this.channel = channel;
        }

        boolean admit() {
            isAdmitted = isAdmitted || tryAdmit(channel);
            return isAdmitted;
        }

        void release() {
            if (releases++ == 0) {
                synchronized (ConnectionLimit.this) {
                    pending.remove(channel);
                    admitted.remove(channel);
                }
            }
        }

        void reclaim() {
            if (--releases == 0) {
                synchronized (ConnectionLimit.this) {
                    admitted.add(channel);
                }
            }
        }
    }
}
