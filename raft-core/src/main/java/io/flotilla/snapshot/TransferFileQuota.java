package io.flotilla.snapshot;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Limits the snapshots that a host's on-disk groups have saved for one peer, and not yet sent. Otherwise a peer that
 * joins many groups would make the host copy all its state at once. Saves in progress do not count, because the
 * snapshot threads limit them, and one that hangs must not block others. Thread safe.
 */
public final class TransferFileQuota {
    /** A group that was refused keeps its turn for this long. It asks again after each heartbeat. */
    private static final long TURN_NS = 5_000_000_000L;

    private static final class Peer {
        /** The length of each group's file. */
        final Map<Long, Long> files = new TreeMap<>();
        /** The time of each waiting group's last refusal, in the order of their turns. */
        final Map<Long, Long> waiting = new LinkedHashMap<>();

        long bytes;
    }

    private final int count;
    private final long smallBytes;
    private final Map<String, Peer> peers = new TreeMap<>();

    /**
     * @param count the files for one peer at which further saves wait
     * @param smallBytes any number of files may wait while they are smaller than this together
     */
    public TransferFileQuota(int count, long smallBytes) {
        this.count = count;
        this.smallBytes = smallBytes;
    }

    /** Whether a group may begin to save a snapshot for a peer. If not, it waits for a turn. */
    public synchronized boolean admits(long groupId, String peerId, long nowNs) {
        Peer peer = peers.get(peerId);
        if (peer == null) {
            return true;
        }
        boolean full =
                peer.files.size() - (peer.files.containsKey(groupId) ? 1 : 0) >= count && peer.bytes >= smallBytes;
        if (!full && groupsAheadOf(groupId, peer, nowNs) < count) {
            return true;
        }
        peer.waiting.put(groupId, nowNs); // an existing entry keeps its position
        return false;
    }

    /** Counts no further than {@link #count}. */
    private int groupsAheadOf(long groupId, Peer peer, long nowNs) {
        int ahead = 0;
        for (Iterator<Map.Entry<Long, Long>> turns = peer.waiting.entrySet().iterator();
                turns.hasNext() && ahead < count; ) {
            Map.Entry<Long, Long> turn = turns.next();
            if (turn.getKey() == groupId) {
                break;
            } else if (nowNs - turn.getValue() > TURN_NS) {
                turns.remove();
            } else {
                ahead++;
            }
        }
        return ahead;
    }

    /** Whether a group other than this one waits for a turn. */
    public synchronized boolean othersWait(long groupId, String peerId, long nowNs) {
        Peer peer = peers.get(peerId);
        return peer != null
                && peer.waiting.entrySet().stream()
                        .anyMatch(turn -> turn.getKey() != groupId && nowNs - turn.getValue() <= TURN_NS);
    }

    /** Ends a group's turn, because its save has begun. */
    public synchronized void onSaving(long groupId, String peerId) {
        Peer peer = peers.get(peerId);
        if (peer != null) {
            peer.waiting.remove(groupId);
        }
    }

    /** Counts a saved file until {@link #release}. */
    public synchronized void hold(long groupId, String peerId, long bytes) {
        release(groupId, peerId);
        Peer peer = peers.computeIfAbsent(peerId, unused -> new Peer());
        peer.files.put(groupId, bytes);
        peer.bytes += bytes;
    }

    public synchronized void release(long groupId, String peerId) {
        Peer peer = peers.get(peerId);
        Long bytes = peer == null ? null : peer.files.remove(groupId);
        if (peer != null && bytes != null) {
            peer.bytes -= bytes;
            if (peer.files.isEmpty() && peer.waiting.isEmpty()) {
                peers.remove(peerId);
            }
        }
    }
}
