package io.flotilla.snapshot;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits a host's concurrent snapshot transfers in one direction. Only a transfer that moves data has a slot. It loses
 * the slot if it stops, or to a transfer that its group needs for a quorum. Peers take turns, so the many transfers of
 * one peer do not keep out another peer. Thread safe.
 */
public final class SnapshotSlots {
    /** The timeout for one chunk. A transfer that has not advanced for this long has given up its attempt. */
    public static final long CHUNK_TIMEOUT_NS = 10_000_000_000L;
    /** A peer that was refused keeps its turn for this long. A waiting transfer asks about once a second. */
    private static final long TURN_NS = 3_000_000_000L;

    private record Slot(Object owner, boolean needed, long advancedNs) {}

    private final int count;
    private final List<Slot> taken = new ArrayList<>();
    /** The time of each waiting peer's last refusal, in the order of their turns. */
    private final Map<String, Long> waitingPeers = new LinkedHashMap<>();

    public SnapshotSlots(int count) {
        this.count = count;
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
        release(owner);
        if (taken.size() == count) {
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
        taken.removeIf(slot -> nowNs - slot.advancedNs > CHUNK_TIMEOUT_NS);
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

    public synchronized boolean isFull(long nowNs) {
        expire(nowNs);
        return taken.size() == count;
    }

    public synchronized int takenCount() {
        return taken.size();
    }
}
