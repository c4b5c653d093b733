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
 * <p>A small snapshot costs a round trip rather than bandwidth, so small ones can have slots of their own. A receiver's
 * number of those follows the link, because on a thin one their requests would wait for each other until they time out.
 */
public final class SnapshotSlots {
    /** The timeout for one chunk. A transfer that has not advanced for this long has given up its attempt. */
    public static final long CHUNK_TIMEOUT_NS = 10_000_000_000L;
    /** A peer that was refused keeps its turn for this long. A waiting transfer asks about once a second. */
    private static final long TURN_NS = 3_000_000_000L;

    /** One chunk, unless the sender limits its rate. */
    private static final long SMALL_BYTES = 256 << 10;

    private static final int MAX_SMALL = 64;
    /** The slots grow while transfers end within this time, and shrink otherwise. */
    private static final long TARGET_NS = 1_000_000_000L;

    private record Slot(Object owner, boolean needed, long advancedNs) {}

    private final int minCount;
    private final int maxCount;
    private final @Nullable SnapshotSlots small;
    private int count;
    private final List<Slot> taken = new ArrayList<>();
    /** The time of each waiting peer's last refusal, in the order of their turns. */
    private final Map<String, Long> waitingPeers = new LinkedHashMap<>();

    public SnapshotSlots(int count) {
        this(count, count, null);
    }

    private SnapshotSlots(int minCount, int maxCount, @Nullable SnapshotSlots small) {
        this.minCount = minCount;
        this.maxCount = maxCount;
        this.small = small;
        this.count = minCount;
    }

    public static SnapshotSlots outgoing(SnapshotLimits limits) {
        return new SnapshotSlots(
                limits.sent(), limits.sent(), hasDefaultCounts(limits) ? new SnapshotSlots(MAX_SMALL) : null);
    }

    public static SnapshotSlots incoming(SnapshotLimits limits) {
        int count = limits.taken();
        return new SnapshotSlots(
                count, count, hasDefaultCounts(limits) ? new SnapshotSlots(count, MAX_SMALL, null) : null);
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
    public synchronized boolean take(Object owner, String peer, boolean needed, long nowNs) {
        if (!admits(owner, peer, needed, nowNs)) {
            return false;
        }
        boolean renews = taken.removeIf(slot -> slot.owner.equals(owner));
        if (!renews && taken.size() >= count) {
            taken.remove(unneededSlot());
        }
        taken.add(new Slot(owner, needed, nowNs));
        return true;
    }

    /** Whether a transfer has a slot, or could take one now. If not, its peer waits for a turn. */
    public synchronized boolean admits(Object owner, String peer, boolean needed, long nowNs) {
        expire(nowNs);
        if (taken.stream().anyMatch(slot -> slot.owner.equals(owner))) {
            return true;
        }
        int free = count - taken.size();
        if (needed ? free > 0 || unneededSlot() != null : peersAheadOf(peer) < free) {
            waitingPeers.remove(peer);
            return true;
        }
        waitingPeers.put(peer, nowNs); // an existing entry keeps its position
        return false;
    }

    private void expire(long nowNs) {
        int before = taken.size();
        taken.removeIf(slot -> nowNs - slot.advancedNs > CHUNK_TIMEOUT_NS);
        resize(taken.size() - before);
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

    /** As {@link #release}, at the end of an attempt. One that has failed or was slow leaves a slot less. */
    public synchronized void finish(Object owner, boolean complete, long nowNs) {
        for (Slot slot : taken) {
            if (slot.owner.equals(owner)) {
                resize(complete && nowNs - slot.advancedNs < TARGET_NS ? 1 : -1);
            }
        }
        release(owner);
    }

    private void resize(int change) {
        count = Math.max(minCount, Math.min(maxCount, count + change));
    }

    public synchronized boolean isFull(long nowNs) {
        expire(nowNs);
        return taken.size() >= count;
    }

    public synchronized int takenCount() {
        return taken.size();
    }
}
