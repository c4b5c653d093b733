package io.flotilla.engine;

import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.SeenRecord;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.identity.SeenStores;
import io.flotilla.engine.identity.StoreHistory;
import io.flotilla.engine.log.LogWriter;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.Transport;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this host's store was rolled back (a restored backup or disk image) and may have lost votes and
 * acknowledged entries. Thread safe.
 *
 * <pre>
 *   this host                                      peer
 *     persists a new opening of its store
 *     ── handshake: my store position ───────────▶
 *     ◀─ handshake: your last position seen here ──
 *     disables itself if that is not in its history
 *     ── StoreAt: my store position ─────────────▶ persists the opening, then trusts this host's messages
 *     ── StoreAt, about once a second ───────────▶ persists the commit count along with other writes
 * </pre>
 *
 * <p>Copies of all hosts that were taken together are consistent, and are accepted.
 */
final class RollbackDetector implements LogWriter.Companion {
    private static final Logger LOG = LoggerFactory.getLogger(RollbackDetector.class);
    private static final long PERIOD_NS = 1_000_000_000L;
    private static final String REMEDY =
            "If each group that it stores has a working majority and an undamaged replica on other hosts,"
                    + " move the data directory aside, and rejoin. Otherwise keep it, and recover the groups with this host's copies";

    private final StepWorkers workers;
    private final PeerIncarnations incarnations;
    private final JoinRecord joinRecord;
    private final Transport transport;
    private final String hostId;
    private final StoreHistory history;
    private final SeenStores seen;

    private volatile @Nullable String rollbackReason;
    private volatile boolean splitBrain;

    /** The groups that this store has bootstrapped, by the hosts of their other initial members. Guarded by this. */
    private final Map<List<String>, LongHashSet> bootstrapped = new LinkedHashMap<>();
    /** A peer that remembers an earlier log store of this host; null if none has connected. Guarded by this. */
    private @Nullable SeenRecord formerStore;

    /** The commit count of this host's store. This field and the following fields are owned by the log writer. */
    private long commits;

    private long notedNs;
    /** The store position that is being written; null if there is no such write. */
    private @Nullable StorePoint writing;

    /** @param openingId a random id for this opening (run) of the store */
    RollbackDetector(
            StepWorkers workers,
            PeerIncarnations incarnations,
            JoinRecord joinRecord,
            Transport transport,
            HostIdentity identity,
            SortedMap<String, byte[]> records,
            long openingId,
            long nowNs) {
        this.workers = workers;
        this.incarnations = incarnations;
        this.joinRecord = joinRecord;
        this.transport = transport;
        this.hostId = identity.hostId();
        this.history = new StoreHistory(records, identity.storeIncarnation(), openingId);
        this.seen = new SeenStores(records);
        this.commits = history.firstPosition().commits();
        this.notedNs = nowNs;
        byte[] record = records.get(RecordKeys.rollbackKey());
        if (record != null) {
            SeenRecord contradiction = HostIdentity.decode(RecordKeys.rollbackKey(), record, SeenRecord.class);
            rollbackReason = ownRollbackReason(contradiction.hostId(), contradiction.point());
        }
    }

    /**
     * Persists this opening (run) of the log store before any peer learns of it. Blocks for a commit. On a full disk,
     * the host becomes active once there is space.
     */
    void persistOpening(LogDb store) throws LogDbException {
        String before = rollbackReason;
        if (before != null) {
            disableHost(before);
            return;
        }
        StorePoint beginning = history.firstPosition();
        try {
            store.save(history.firstCommit());
            history.onRecorded(beginning);
        } catch (StoreFullException e) {
            LOG.error("{}: {}", diskFullMessage(), e.getMessage());
            workers.saveRecord(StoreHistory.positionWrite(beginning), () -> history.onRecorded(beginning));
        }
    }

    /** Why this host is disabled after a rollback; null if none was detected. */
    @Nullable
    String rollbackReason() {
        return rollbackReason;
    }

    /** Whether the host is disabled because its data belongs to a second cluster. */
    boolean isSplitBrain() {
        return splitBrain;
    }

    /**
     * Whether this host runs an initial member whose peers have all recorded the current log store as this host's
     * first.
     */
    synchronized boolean hasBootstrapped() {
        return bootstrapped.keySet().stream()
                .anyMatch(hosts -> incarnations.hostsYetToPin(hosts).isEmpty());
    }

    /** Whether a peer's handshake has named an earlier store of this host. */
    synchronized boolean hasFormerStore() {
        return formerStore != null;
    }

    /** The persisted position of this host's store. */
    StorePoint position() {
        return history.position();
    }

    /** Whether this host's store has been at this position, as far as it can tell. */
    boolean hasBeenAt(StorePoint point) {
        return history.contains(point);
    }

    /** The last position that this host has seen for a peer's store. */
    StorePoint lastSeenPosition(String otherHostId) {
        return seen.lastSeenPosition(otherHostId);
    }

    /**
     * Whether this host has recorded the current run of the peer's log store, so that the peer's votes and
     * acknowledgements may count.
     */
    boolean isTrusted(String otherHostId) {
        return seen.isTrusted(otherHostId);
    }

    // ---- handshakes -------------------------------------------------------------------------------------------------

    /**
     * Checks each side's store position against what the other has seen. A peer that connects after a rollback still
     * gets a handshake, so that it detects the rollback itself; its messages are not trusted.
     *
     * @param outbound whether this host opened the connection
     */
    void validateHandshake(Handshake remote, boolean outbound) throws HandshakeRefusedException {
        if (rollbackReason == null && !history.contains(remote.seen())) {
            onRollback(remote.hostId(), remote.seen());
        }
        if (!remote.wasNeverAMember()
                && remote.seen().isKnown()
                && remote.seen().store() != history.firstPosition().store()) {
            onFormerStore(new SeenRecord(remote.hostId(), remote.seen()));
        }
        String why = rollbackReason;
        if (why != null) {
            throw new HandshakeRefusedException(Reason.STORE_INCARNATION, why);
        }
        if (!history.position().isKnown()) {
            throw new HandshakeRefusedException(Reason.LIMITS, diskFullMessage());
        }
        StorePoint before = seen.lastSeenPosition(remote.hostId());
        if (outbound && remote.store().isKnown() && !remote.store().canFollow(before)) {
            throw new HandshakeRefusedException(
                    Reason.STORE_INCARNATION, rollbackMessage(remote.hostId(), hostId, before));
        }
        if (seen.onHandshake(remote.hostId(), remote.store())) {
            recordPosition(remote.hostId(), remote.store());
        }
    }

    /** Called when a connected peer reports its store position. */
    void onStoreAt(String otherHostId, StorePoint point) {
        if (seen.onPositionReport(otherHostId, point)) {
            recordPosition(otherHostId, point);
        }
    }

    /** Sends this host's store position over a new connection. */
    void onConnected(String otherHostId) {
        workers.get(0).post(new WorkerEvent.SendHostMessage(otherHostId, new HostMessage.StoreAt(history.position())));
    }

    /**
     * Sends this host's store position to all peers, about once a second. A peer drops this host's messages until it
     * has received the position.
     */
    void sendStorePosition(Outbound outbound) {
        HostMessage.StoreAt now = new HostMessage.StoreAt(history.position());
        new TreeMap<>(transport.connections()).forEach((other, connection) -> {
            if (connection.connected()) {
                outbound.send(other, now);
            }
        });
    }

    private void recordPosition(String otherHostId, StorePoint point) {
        workers.saveRecord(SeenStores.positionWrite(otherHostId, point), () -> seen.onRecorded(otherHostId, point));
    }

    private synchronized void onRollback(String witness, StorePoint point) {
        if (rollbackReason != null) {
            return;
        }
        String why = ownRollbackReason(witness, point);
        rollbackReason = why;
        disableHost(why);
        byte[] record = RecordCodec.encode(new SeenRecord(witness, point));
        workers.saveRecord(new RecordWrite(RecordKeys.rollbackKey(), record), () -> {});
    }

    /**
     * Records that this host runs an initial member of a group whose other initial members are on {@code otherHosts}.
     */
    synchronized void onBootstrapped(long groupId, List<String> otherHosts) {
        boolean isNew = !bootstrapped.containsKey(otherHosts);
        bootstrapped.computeIfAbsent(otherHosts, hosts -> new LongHashSet()).add(groupId);
        if (isNew) {
            checkForSplitBrain();
        }
    }

    /** Forgets an initial member that is deleted while it waits. It cannot have started a second cluster. */
    synchronized void onBootstrapAbandoned(long groupId) {
        bootstrapped.values().removeIf(groups -> groups.remove(groupId) && groups.isEmpty());
    }

    /** Call when an initial member on this host may have become active. */
    synchronized void checkForSplitBrain() {
        if (formerStore != null) {
            onFormerStore(formerStore);
        }
    }

    /**
     * Detects a split brain: the host lost its store and bootstrapped a group again instead of joining. A group that
     * still waits for an initial member is harmless, because that member refuses the new store.
     */
    private synchronized void onFormerStore(SeenRecord former) {
        formerStore = former;
        if (!joinRecord.isSet() && hasBootstrapped()) {
            onRollback(former.hostId(), former.point());
        }
    }

    private String ownRollbackReason(String peer, StorePoint point) {
        if (point.store() == history.firstPosition().store()) {
            return rollbackMessage(hostId, peer, point);
        }
        splitBrain = true;
        return "the data directory of host " + hostId
                + " was wiped or replaced, and the host bootstrapped a second cluster: host " + peer
                + " knows it with store " + Long.toHexString(point.store())
                + ". All replicas on this host are disabled, and writes that it accepted since are not in the original cluster."
                + " " + REMEDY;
    }

    private void disableHost(String why) {
        LOG.error("{}", why);
        workers.postToAll(new WorkerEvent.HostDisabled(why));
    }

    private static String rollbackMessage(String host, String witness, StorePoint point) {
        return "the data directory of host " + host + " was rolled back, or a copy of it runs elsewhere: host "
                + witness
                + " has seen its store opened " + point.opening() + " times (id " + Long.toHexString(point.openingId())
                + ") and at commit " + point.commits()
                + ", which is not in the store's history. Votes and acknowledged entries may be missing, so"
                + " all replicas on this host are disabled. " + REMEDY;
    }

    private String diskFullMessage() {
        return "the disk of host " + hostId
                + " is full, so the host cannot record its start; it becomes active once there is free " + "space";
    }

    // ---- called by the log writer, with other commits ---------------------------------------------------------------

    @Override
    public void addTo(WriteBatch batch, long nowNs) {
        if (writing != null || nowNs - notedNs < PERIOD_NS || rollbackReason != null) {
            return;
        }
        StorePoint beginning = history.firstPosition();
        StorePoint next = new StorePoint(beginning.store(), beginning.opening(), beginning.openingId(), commits + 1);
        writing = next;
        notedNs = nowNs;
        batch.records().add(StoreHistory.positionWrite(next));
        seen.addTo(batch.records());
    }

    @Override
    public void onSaved() {
        commits++;
        StorePoint written = writing;
        if (written == null) {
            return;
        }
        writing = null;
        history.onRecorded(written);
        seen.onSaved();
    }
}
