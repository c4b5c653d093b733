package io.flotilla.host.recovery;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.spi.Transport.ConnectionInfo;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a host that has lost its disk unready while groups count on its former replicas. An orchestrator would
 * otherwise stop the next host. Only the peers know of the loss, so each is asked until it waits for no replica. Thread
 * safe.
 */
final class LostReplicas {
    private final RecoveryContext host;
    private final AwaitedReplicas awaited;
    private final PeerIncarnations incarnations;

    /** By peer: the number of groups in its last answer. */
    private final Map<String, Long> answers = new ConcurrentSkipListMap<>();

    private final Set<String> asking = new ConcurrentSkipListSet<>();
    /** Whether a record says that the wait has begun, so that it continues after a restart. */
    private volatile boolean recorded;
    /** Whether every configured peer has had its chance to reveal an earlier store. */
    private volatile boolean greeted;
    /** Whether the wait has ended, so that only a peer's answer can begin another. */
    private volatile boolean ended;

    LostReplicas(RecoveryContext host, Map<String, byte[]> records) {
        this.host = host;
        this.awaited = new AwaitedReplicas(host);
        this.incarnations = host.engine().incarnations();
        byte[] record = records.get(RecordKeys.lostReplicasKey());
        this.recorded = record != null
                && incarnations.isOwn(
                        HostIdentity.decode(RecordKeys.lostReplicasKey(), record, StoredRecord.PinRecord.class)
                                .storeIncarnation());
        this.ended = !recorded && records.keySet().stream().anyMatch(RecordKeys::isGroupKey);
        this.greeted = ended;
    }

    /** Why the host is not ready; null if no group is known or suspected to wait for it. */
    @Nullable
    String problem() {
        List<String> unheard = greeted ? List.of() : unheardPeers();
        if (!unheard.isEmpty()) {
            return "this host has a new log store, and waits for " + unheard + " to tell whether it has lost replicas";
        }
        greeted = true;
        if (!hadEarlierStore()) {
            return null;
        }
        SortedMap<String, ConnectionInfo> peers = peers();
        List<String> reachable = peers.entrySet().stream()
                .filter(peer -> !hasFailed(peer.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        long groups = reachable.stream()
                .mapToLong(peer -> answers.getOrDefault(peer, 0L))
                .max()
                .orElse(0);
        if (groups > 0) {
            return "this host has lost its disk, and at least " + groups
                    + " groups lack a voter until its replicas are replaced; stop no other host" + remedy();
        }
        boolean known =
                peers.isEmpty() || (!reachable.isEmpty() && answers.keySet().containsAll(reachable));
        return ended || known
                ? null
                : "this host has lost its disk, and waits for its peers to tell which groups count on it";
    }

    private String remedy() {
        PlacementConfig config = host.copies().config();
        if (config == null) {
            return ". Without placement, add this host to each group again";
        }
        return config.balancing().maxMoves() == 0 ? ". Moves are paused; set maxMoves above 0" : "";
    }

    private List<String> unheardPeers() {
        return host.copies().placement().get() == null
                ? List.of()
                : peers().entrySet().stream()
                        .filter(peer -> !hasFailed(peer.getValue()) && !incarnations.acceptsRequests(peer.getKey()))
                        .map(Map.Entry::getKey)
                        .toList();
    }

    private static boolean hasFailed(ConnectionInfo connection) {
        return !connection.connected() && !connection.lastProblem().equals(ConnectionInfo.NOT_DIALLED);
    }

    private boolean hadEarlierStore() {
        return recorded || !incarnations.hostsPinningFormerStore().isEmpty();
    }

    private SortedMap<String, ConnectionInfo> peers() {
        Set<String> knowEarlierStore = incarnations.hostsPinningFormerStore();
        SortedMap<String, ConnectionInfo> peers =
                new TreeMap<>(host.engine().links().transport().connections());
        peers.keySet()
                .removeIf(peer -> !knowEarlierStore.contains(peer)
                        && !host.engine().addresses().contains(peer));
        return peers;
    }

    /** Asks the peers again. Returns whether it must be called again. Called on the recovery thread. */
    boolean poll() {
        if (!hadEarlierStore() || host.engine().failure() != null) {
            return false;
        }
        List<String> open = peers().keySet().stream()
                .filter(peer -> answers.getOrDefault(peer, 1L) > 0)
                .toList();
        for (String peer : open) {
            if (asking.add(peer)) {
                var unused = awaited.ask(peer)
                        .thenAccept(groups -> answers.put(peer, groups))
                        .whenComplete((nothing, failure) -> asking.remove(peer));
            }
        }
        boolean waits = problem() != null;
        ended = !waits;
        if (recorded != waits) {
            recorded = waits;
            byte[] record = waits
                    ? RecordCodec.encode(new StoredRecord.PinRecord(host.hostId(), incarnations.ownStore()))
                    : null;
            var unused = host.engine()
                    .workers()
                    .saveRecord(0, new WriteBatch.RecordWrite(RecordKeys.lostReplicasKey(), record));
        }
        return waits || !open.isEmpty();
    }

    boolean isRecorded() {
        return recorded;
    }
}
