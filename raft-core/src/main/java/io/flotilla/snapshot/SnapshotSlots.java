package io.flotilla.snapshot;

import io.flotilla.config.SnapshotLimits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits a host's concurrent snapshot transfers in one direction. Only a transfer that moves data has a slot. It loses
 * the slot if it stops, or to a transfer that its group needs for a quorum. Peers take turns, so the many transfers of
 * one peer do not keep out another peer. Thread safe.
 *
 * <p>A small snapshot costs a round trip rather than bandwidth, so small ones can have slots of their own. A receiver
 * limits their bytes to a window that follows the link. On a thin one, their requests would otherwise time out.
 */
public final class SnapshotSlots {
    /** The timeout for one chunk. A transfer that has not advanced for this long has given up its attempt. */
    public static final long CHUNK_TIMEOUT_NS = 10_000_000_000L;
    /** A peer that was refused keeps its turn for this long. A waiting transfer asks about once a second. */
    private static final long TURN_NS = 3_000_000_000L;

    /** One chunk, unless the sender limits its rate. */
    private static final long SMALL_BYTES = 256 << 10;

    private static final int MAX_SMALL = 64;
    private static final long MIN_WINDOW_BYTES = 64 << 10;
    /** The window grows while transfers end within this time, and halves otherwise. */
    private static final long TARGET_NS = 1_000_000_000L;

    private record Slot(Object owner, long bytes, boolean needed, long advancedNs) {}

    private final int count;
    /** Further slots, up to {@link #MAX_SMALL}, must fit into the window. 0 if there are none. */
    private final long maxWindowBytes;

    private final @Nullable SnapshotSlots small;
    private long windowBytes;
    private final List<Slot> taken = new ArrayList<>();
    /** The time of each waiting peer's last refusal, in the order of their turns. */
    private final Map<String, Long> waitingPeers = new LinkedHashMap<>();

    public SnapshotSlots(int count) {
        this(count, 0, null);
    }

    private SnapshotSlots(int count, long maxWindowBytes, @Nullable SnapshotSlots small) {
        this.count = count;
        this.maxWindowBytes = maxWindowBytes;
        this.small = small;
        resize(0);
    }

    public static SnapshotSlots outgoing(SnapshotLimits limits) {
        return new SnapshotSlots(limits.sent(), 0, hasDefaultCounts(limits) ? new SnapshotSlots(MAX_SMALL) : null);
    }

    /** @param maxSmallBytes bounds the memory for the chunks of small snapshots */
    public static SnapshotSlots incoming(SnapshotLimits limits, long maxSmallBytes) {
        int count = limits.taken();
        return new SnapshotSlots(
                count, 0, hasDefaultCounts(limits) ? new SnapshotSlots(count, maxSmallBytes, null) : null);
    }

    /** Counts that the application has chosen hold for all snapshots. */
    private static boolean hasDefaultCounts(SnapshotLimits limits) {
        return limits.sent() == SnapshotLimits.DEFAULT.sent() && limits.taken() == SnapshotLimits.DEFAULT.taken();
    }

    /** The slots for a snapshot of this length. */
    public SnapshotSlots forLength(long bytes) {
        return small != null && bytes <= SMALL_BYTES ? small : this;
    }

    /**
     * Takes or renews a slot for a transfer that advances, if {@link #admits} allows it.
     *
     * @param owner identifies the transfer, by {@code equals}
     * @param needed whether the group needs the receiver for a quorum
     */
    public boolean take(Object owner, String peer, boolean needed, long nowNs) {
        return take(owner, SMALL_BYTES, peer, needed, nowNs);
    }

    /** As the other {@code take}, with the length of the snapshot. */
    public synchronized boolean take(Object owner, long bytes, String peer, boolean needed, long nowNs) {
        if (!admits(owner, bytes, peer, needed, nowNs)) {
            return false;
        }
        boolean renews = taken.removeIf(slot -> slot.owner.equals(owner));
        if (!renews && freeFor(bytes) <= 0) {
            taken.remove(unneededSlot());
        }
        taken.add(new Slot(owner, bytes, needed, nowNs));
        return true;
    }

    /** Whether a transfer has a slot, or could take one now. If not, its peer waits for a turn. */
    public boolean admits(Object owner, String peer, boolean needed, long nowNs) {
        return admits(owner, SMALL_BYTES, peer, needed, nowNs);
    }

    private synchronized boolean admits(Object owner, long bytes, String peer, boolean needed, long nowNs) {
        expire(nowNs);
        if (taken.stream().anyMatch(slot -> slot.owner.equals(owner))) {
            return true;
        }
        long free = freeFor(bytes);
        if (needed ? free > 0 || unneededSlot() != null : peersAheadOf(peer) < free) {
            waitingPeers.remove(peer);
            return true;
        }
        waitingPeers.put(peer, nowNs); // an existing entry keeps its position
        return false;
    }

    /** The number of further transfers of that length; it can be negative. */
    private long freeFor(long bytes) {
        long inWindow = (windowBytes - takenBytes()) / Math.max(1, bytes);
        return Math.max(count - taken.size(), Math.min(MAX_SMALL - taken.size(), inWindow));
    }

    private long takenBytes() {
        return taken.stream().mapToLong(Slot::bytes).sum();
    }

    private void expire(long nowNs) {
        if (taken.removeIf(slot -> nowNs - slot.advancedNs > CHUNK_TIMEOUT_NS)) {
            resize(0);
        }
        waitingPeers.values().removeIf(refusedNs -> nowNs - refusedNs > TURN_NS);
    }

    private long peersAheadOf(String peer) {
        return waitingPeers.keySet().stream()
                .takeWhile(other -> !other.equals(peer))
                .count();
    }

    /** Of the slots that no quorum depends on, the one that advanced longest ago. */
    private @Nullable Slot unneededSlot() {
        return taken.stream().filter(slot -> !slot.needed).findFirst().orElse(null);
    }

    /** Frees a transfer's slot, if it has one. */
    public synchronized void release(Object owner) {
        taken.removeIf(slot -> slot.owner.equals(owner));
    }

    /** As {@link #release}, at the end of an attempt. Only a window that is in use can grow. */
    public synchronized void finish(Object owner, boolean complete, long nowNs) {
        for (Slot slot : taken) {
            if (slot.owner.equals(owner)) {
                boolean quick = complete && nowNs - slot.advancedNs < TARGET_NS;
                resize(quick ? Math.max(windowBytes, takenBytes() + slot.bytes) : windowBytes / 2);
            }
        }
        release(owner);
    }

    private void resize(long bytes) {
        windowBytes = Math.min(maxWindowBytes, Math.max(MIN_WINDOW_BYTES, bytes));
    }

    public synchronized boolean isFull(long nowNs) {
        expire(nowNs);
        return taken.size() >= count;
    }

    public synchronized int takenCount() {
        return taken.size();
    }
}
