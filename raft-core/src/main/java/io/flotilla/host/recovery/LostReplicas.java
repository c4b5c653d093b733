package io.flotilla.host.recovery;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.identity.RefusedHosts;
import io.flotilla.host.recovery.AwaitedReplicas.Answer;
import io.flotilla.request.Futures;
import io.flotilla.spi.Transport.ConnectionInfo;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a host that has lost its disk unready while groups count on its former replicas. An orchestrator would
 * otherwise stop the next host. Only the peers know of the loss, so each is asked until it waits for no replica.
 *
 * <p>A group that merely lacks a voter counts only during the wait, because placement may just have removed the lost
 * one. Once the wait has ended, only a running replica that lists a lost voter begins another. Thread safe.
 */
final class LostReplicas {
    private static final int LEADERS_PER_POLL = 64;
    /** How long a peer without contact counts: after the start if it has never answered, or after its last answer. */
    private static final long SILENCE_NS = 30_000_000_000L;

    private record Reply(Answer answer, long atNs) {}

    private final RecoveryContext host;
    private final AwaitedReplicas awaited;
    private final PeerIncarnations incarnations;
    private final long startedNs;

    /** By peer: its last answer. */
    private final Map<String, Reply> replies = new ConcurrentSkipListMap<>();
    /** The groups whose leader waits for nothing, whatever a peer's unstarted replica says. */
    private final Set<Long> settled = new ConcurrentSkipListSet<>();

    private final Set<String> asking = new ConcurrentSkipListSet<>();
    private CompletableFuture<?> askingLeaders = CompletableFuture.completedFuture(null);
    /** Whether a record says that the wait has begun, so that it continues after a restart. */
    private volatile boolean recorded;
    /** Whether a record says that a wait has ended. */
    private boolean endRecorded;
    /** Whether every configured peer has had its chance to reveal an earlier store. */
    private volatile boolean greeted;

    private volatile boolean ended;

    LostReplicas(RecoveryContext host, AwaitedReplicas awaited, Map<String, byte[]> records) {
        this.host = host;
        this.awaited = awaited;
        this.incarnations = host.network().incarnations();
        this.startedNs = host.nowNs();
        this.recorded = isOwnRecord(records, RecordKeys.lostReplicasKey());
        this.endRecorded = isOwnRecord(records, RecordKeys.lostReplicasEndedKey());
        this.ended = !recorded && (endRecorded || records.keySet().stream().anyMatch(RecordKeys::isGroupKey));
        this.greeted = ended;
    }

    private boolean isOwnRecord(Map<String, byte[]> records, String key) {
        byte[] record = records.get(key);
        return record != null
                && incarnations.isOwn(HostIdentity.decode(key, record, StoredRecord.PinRecord.class)
                        .storeIncarnation());
    }

    /** Why the host is not ready; null if no group is known or suspected to wait for it. */
    @Nullable
    String problem() {
        List<String> refusing = refusingPeers();
        if (!refusing.isEmpty()) {
            return "this host has lost its disk, and hosts " + refusing + " refuse its new log store; start its"
                    + " replicas with GroupConfig.joining, and add this host to each group again";
        }
        List<String> unheard = greeted ? List.of() : unheardPeers();
        if (!unheard.isEmpty()) {
            return "this host has a new log store, and waits for " + unheard + " to tell whether it has lost replicas";
        }
        greeted = true;
        if (!hadEarlierStore()) {
            return null;
        }
        SortedMap<String, ConnectionInfo> peers = peers();
        List<String> reachable = reachable(peers);
        // Connections return one at a time after an outage, and the first peer may share no group with this host.
        long groups = replies.entrySet().stream()
                .filter(reply ->
                        reachable.contains(reply.getKey()) || host.nowNs() - reply.getValue().atNs < SILENCE_NS)
                .mapToLong(reply -> waitingGroups(reply.getValue().answer))
                .max()
                .orElse(0);
        if (groups > 0) {
            return "this host has lost its disk, and at least " + groups
                    + " groups lack a voter until its replicas are replaced; stop no other host while they have a quorum"
                    + awaited.remedy();
        }
        boolean known =
                peers.isEmpty() || (!reachable.isEmpty() && replies.keySet().containsAll(reachable));
        return ended || known
                ? null
                : "this host has lost its disk, and waits for its peers to tell which groups count on it";
    }

    private long waitingGroups(Answer answer) {
        return answer.lost()
                + (ended ? 0 : answer.incomplete() + unsettled(answer).count());
    }

    private Stream<Long> unsettled(Answer answer) {
        return answer.unstarted().stream().filter(groupId -> !settled.contains(groupId));
    }

    /**
     * The peers that refuse this store, and so cannot be asked. They do not count once the store has replicas: it may
     * then be a restored one, which the clients of the former cluster refuse.
     */
    private List<String> refusingPeers() {
        if (!host.lifecycle().isEmpty()) {
            return List.of();
        }
        String refusal = RefusedHosts.describeNewStore(host.hostId(), incarnations.ownStore());
        return new TreeMap<>(host.network().connections())
                .entrySet().stream()
                        .filter(peer -> peer.getValue().lastProblem().contains(refusal))
                        .map(Map.Entry::getKey)
                        .toList();
    }

    private List<String> unheardPeers() {
        return host.copies().placement().get() == null
                ? List.of()
                : reachable(peers()).stream()
                        .filter(peer -> !incarnations.acceptsRequests(peer))
                        .toList();
    }

    /**
     * The peers that can be expected to answer. A peer can accept a connection and never answer, for example if its
     * disk hangs. It is then treated as down, unless most peers do so, which suggests a fault of this host.
     */
    private List<String> reachable(SortedMap<String, ConnectionInfo> peers) {
        List<String> dialled = peers.entrySet().stream()
                .filter(peer -> !hasFailed(peer.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        List<String> heard =
                dialled.stream().filter(incarnations::acceptsRequests).toList();
        return host.nowNs() - startedNs >= SILENCE_NS && 2 * heard.size() >= dialled.size() ? heard : dialled;
    }

    private static boolean hasFailed(ConnectionInfo connection) {
        return !connection.connected() && !connection.lastProblem().equals(ConnectionInfo.NOT_DIALLED);
    }

    private boolean hadEarlierStore() {
        return recorded || !incarnations.hostsPinningFormerStore().isEmpty();
    }

    private SortedMap<String, ConnectionInfo> peers() {
        Set<String> knowEarlierStore = incarnations.hostsPinningFormerStore();
        SortedMap<String, ConnectionInfo> peers = new TreeMap<>(host.network().connections());
        peers.keySet()
                .removeIf(peer -> !knowEarlierStore.contains(peer)
                        && !host.network().addresses().contains(peer));
        return peers;
    }

    /** Asks the peers again. Returns whether it must be called again. Called on the recovery thread. */
    boolean poll() {
        if (!hadEarlierStore() || host.health().failure() != null) {
            return false;
        }
        List<String> open = peers().keySet().stream().filter(this::mayWait).toList();
        for (String peer : open) {
            if (asking.add(peer)) {
                var unused = awaited.ask(peer)
                        .thenAccept(answer -> replies.put(peer, new Reply(answer, host.nowNs())))
                        .whenComplete((nothing, failure) -> asking.remove(peer));
            }
        }
        if (!ended && askingLeaders.isDone()) {
            askLeaders(open);
        }
        boolean waits = problem() != null;
        ended = !waits;
        if (ended && !endRecorded) {
            endRecorded = true;
            save(RecordKeys.lostReplicasEndedKey(), true);
        }
        if (recorded != waits) {
            recorded = waits;
            save(RecordKeys.lostReplicasKey(), waits);
        }
        return waits || !open.isEmpty();
    }

    private boolean mayWait(String peer) {
        Reply reply = replies.get(peer);
        return reply == null
                || waitingGroups(reply.answer) > 0
                || unsettled(reply.answer).findAny().isPresent();
    }

    /** A group that has no leader stays unsettled, because all its hosts may just be starting. */
    private void askLeaders(List<String> peers) {
        askingLeaders = Futures.allSettled(peers.stream()
                .flatMap(peer -> Stream.ofNullable(replies.get(peer)))
                .flatMap(reply -> unsettled(reply.answer))
                .distinct()
                .limit(LEADERS_PER_POLL)
                .map(groupId -> awaited.askLeader(groupId).thenAccept(waits -> {
                    if (!waits) {
                        settled.add(groupId);
                    }
                }))
                .toList());
    }

    private void save(String key, boolean exists) {
        byte[] record =
                exists ? RecordCodec.encode(new StoredRecord.PinRecord(host.hostId(), incarnations.ownStore())) : null;
        var unused = host.workers().saveRecord(0, new WriteBatch.RecordWrite(key, record));
    }

    boolean isRecorded() {
        return recorded;
    }
}
