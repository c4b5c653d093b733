package io.flotilla.host.replicas;

import io.flotilla.spi.Clock;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Why replicas of this host failed to start, to join or to restore a snapshot. Also paces retries. Thread safe. */
public final class StartFailures {
    private static final long FIRST_RETRY_NS = 500_000_000L;
    private static final int MAX_DOUBLINGS = 5;
    /**
     * An invitation counts as withdrawn if it is not repeated for this long. A leader repeats it with every heartbeat.
     */
    private static final long WITHDRAWN_NS = 10_000_000_000L;

    private static final long RECENT_NS = 2_000_000_000L;

    private static final class Join {
        String reason = "";
        int failures;
        long retryAtNs;
        long invitedAtNs;
    }

    private final Clock clock;
    /** The failed joins by group, least recently invited first. */
    private final Map<Long, Join> joins = new LinkedHashMap<>();
    /** By group: why a recorded replica has no state machine. */
    private final SortedMap<Long, String> recorded = new TreeMap<>();

    private long lastInvitationNs;
    private LongConsumer openFailureListener = groupId -> {};

    StartFailures(Clock clock) {
        this.clock = clock;
        this.lastInvitationNs = clock.nanoTime() - RECENT_NS;
    }

    /** Notes an invitation. Returns false while the pause after a failed join lasts. */
    synchronized boolean mayJoin(long groupId) {
        forgetWithdrawn();
        lastInvitationNs = clock.nanoTime();
        Join join = joins.remove(groupId);
        if (join == null) {
            return true;
        }
        join.invitedAtNs = clock.nanoTime();
        joins.put(groupId, join);
        return join.invitedAtNs - join.retryAtNs >= 0;
    }

    /**
     * Whether an invitation was handled recently, which shows that invitations are not queued behind long snapshot
     * restores.
     */
    public synchronized boolean handlesInvitations() {
        return clock.nanoTime() - lastInvitationNs < RECENT_NS;
    }

    /** Records a failed join. Returns whether the reason is new, so that a repeated failure is logged once. */
    synchronized boolean onJoinFailed(long groupId, String reason) {
        Join join = Objects.requireNonNullElseGet(joins.remove(groupId), Join::new);
        boolean changed = !join.reason.equals(reason);
        join.reason = reason;
        join.invitedAtNs = clock.nanoTime();
        join.retryAtNs = join.invitedAtNs + (FIRST_RETRY_NS << Math.min(join.failures++, MAX_DOUBLINGS));
        joins.put(groupId, join);
        return changed;
    }

    synchronized boolean hasFailedToJoin(long groupId) {
        forgetWithdrawn();
        return joins.containsKey(groupId);
    }

    synchronized void onOpenFailed(long groupId, String reason) {
        recorded.put(groupId, reason);
        openFailureListener.accept(groupId);
    }

    /**
     * Sets the callback for a group whose recorded replica has no state machine. It runs under locks, and must not
     * block.
     */
    public synchronized void setOpenFailureListener(LongConsumer listener) {
        openFailureListener = listener;
    }

    public synchronized boolean hasFailedToOpen(long groupId) {
        return recorded.containsKey(groupId);
    }

    /** Returns the group's entry of {@link #openFailures}, or null. */
    public synchronized @Nullable String openFailureOf(long groupId) {
        return recorded.get(groupId);
    }

    /** Forgets the failures of a group whose replica has started or is no longer wanted. */
    synchronized void clear(long groupId) {
        joins.remove(groupId);
        recorded.remove(groupId);
    }

    /** Returns, for each group that still invites this host, why the latest attempt to join failed. */
    public synchronized SortedMap<Long, String> joinFailures() {
        forgetWithdrawn();
        SortedMap<Long, String> reasons = new TreeMap<>();
        joins.forEach((groupId, join) -> reasons.put(groupId, join.reason));
        return reasons;
    }

    /** Returns, by group, why the state machine of a recorded replica could not be opened or restored. */
    public synchronized SortedMap<Long, String> openFailures() {
        return new TreeMap<>(recorded);
    }

    private void forgetWithdrawn() {
        long nowNs = clock.nanoTime();
        Iterator<Join> oldest = joins.values().iterator();
        while (oldest.hasNext() && nowNs - oldest.next().invitedAtNs > WITHDRAWN_NS) {
            oldest.remove();
        }
    }
}
