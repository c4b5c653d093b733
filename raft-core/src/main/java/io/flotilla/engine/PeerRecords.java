package io.flotilla.engine;

import io.flotilla.codec.GroupIdRanges;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.FeatureReports;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.Transport.ConnectionInfo;
import io.flotilla.spi.WriteBatch;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Persists what handshakes and host messages say about peers: store incarnations, features and addresses. Forgetting a
 * peer deletes its features and addresses. The records of its store always stay: they reveal a wipe or a rollback, and
 * the peer has persisted that this host keeps them. Thread safe.
 */
record PeerRecords(
        PeerIncarnations incarnations,
        AddressBook addresses,
        RollbackDetector rollbackDetector,
        StepWorkers workers,
        PeerLinks links) {
    /**
     * At the limit on peers, forgets the disconnected one that has been silent longest.
     *
     * @throws HandshakeRefusedException if all are connected
     */
    synchronized void makeRoomFor(String hostId) throws HandshakeRefusedException {
        if (addresses.hasCapacityFor(hostId)) {
            return;
        }
        Map<String, ConnectionInfo> connections = links.transport().connections();
        String evicted = links.longestSilent(addresses.unknownHosts().stream()
                .filter(host ->
                        !connections.containsKey(host) || !connections.get(host).connected())
                .toList());
        if (evicted == null) {
            throw new HandshakeRefusedException(
                    HandshakeRefusedException.Reason.LIMITS,
                    "host " + incarnations.ownHostId() + " is connected to " + AddressBook.MAX_UNKNOWN_HOSTS
                            + " hosts that are neither configured nor group members, which is the limit; close"
                            + " unused clients, or add host " + hostId + " to its addresses");
        }
        addresses.forget(evicted);
        deleteRecords(evicted);
        links.forget(evicted);
    }

    /** Called when a peer's handshake was accepted. The handshakes of one peer can arrive on several threads. */
    synchronized void onHandshake(Handshake remote) {
        if (addresses.hasLeft(remote)) {
            return;
        }
        String hostId = remote.hostId();
        incarnations.setLevel(hostId, remote.maxVersion());
        recordFeatures(remote);
        pin(hostId, remote.storeIncarnation());
        if (addresses.onHandshake(remote)) {
            save(AddressBook.key(hostId), new StoredRecord.AddressRecord(remote.address()), () -> {});
        }
    }

    /** Forgets a peer that has closed without any replica, unless this host has a use for it. */
    synchronized void onLeaving(String hostId, long processIncarnation) {
        if (addresses.onLeaving(hostId, processIncarnation)) {
            deleteRecords(hostId);
            links.onLeft(hostId);
        }
    }

    /** Forgets a peer that has expired, unless it has just been named again. Returns whether it did. */
    synchronized boolean onExpired(String hostId, boolean hasRecords) {
        if (!addresses.forgetUnlessRenewed(hostId)) {
            return false;
        }
        if (hasRecords) {
            deleteRecords(hostId);
        }
        links.forget(hostId);
        return true;
    }

    private void deleteRecords(String hostId) {
        incarnations.forgetFeatures(hostId);
        for (String key :
                List.of(AddressBook.key(hostId), RecordKeys.featuresKey(hostId), FeatureReports.key(hostId))) {
            workers.saveRecord(new WriteBatch.RecordWrite(key, null), () -> {});
        }
    }

    private void recordFeatures(Handshake remote) {
        String hostId = remote.hostId();
        if (!remote.store().canFollow(rollbackDetector.lastSeenPosition(hostId))) {
            // The handshake was delayed, or its store was rolled back. After a restart, its bits would count as those
            // of the last seen opening, and no report of that opening could correct them.
            return;
        }
        if (incarnations.featuresOf(hostId) != remote.features()) {
            save(RecordKeys.featuresKey(hostId), new StoredRecord.FeaturesRecord(hostId, remote.features()), () -> {});
        }
        saveFeatures(hostId, incarnations.reports().onHandshake(remote));
        incarnations.onHandshake(hostId, remote.storeIncarnation(), remote.features());
    }

    /** Persists a peer's store incarnation. The peer is notified once that is durable. */
    private void pin(String hostId, long incarnation) {
        if (incarnations.beginPin(hostId, incarnation)) {
            save(RecordKeys.pinKey(hostId), new StoredRecord.PinRecord(hostId, incarnation), () -> {
                incarnations.onPinDurable(hostId, incarnation);
                workers.get(0).post(new WorkerEvent.Connected(hostId));
            });
        }
    }

    /**
     * Called when a peer has persisted a store incarnation of this host. A peer that can list its groups must send that
     * list first, because it may be down by the time this host bootstraps one of them.
     */
    void onPinnedBy(String hostId, long incarnation) {
        incarnations.onKnownBy(hostId, incarnation);
        if (incarnations.awaitsGroupList(hostId)) {
            workers.get(0).post(new WorkerEvent.SendHostMessage(hostId, new HostMessage.GroupListQuery(incarnation)));
        } else {
            savePinnedBy(hostId, incarnation);
        }
    }

    /**
     * Called with each list of a peer's groups. Persists the list if it has changed, and then that the peer has
     * persisted this host's store incarnation. The lock keeps the writes in that order.
     */
    synchronized void recordPinnedBy(String hostId, long incarnation, GroupIdRanges groups) {
        WriteBatch.RecordWrite write =
                incarnations.isOwn(incarnation) ? incarnations.peerGroups().put(hostId, groups) : null;
        if (write != null) {
            workers.saveRecord(write, () -> {});
        }
        savePinnedBy(hostId, incarnation);
    }

    /** Replicas that wait for that peer continue once the record is durable. */
    private void savePinnedBy(String hostId, long incarnation) {
        if (incarnations.beginPinnedBy(hostId, incarnation)) {
            save(RecordKeys.pinnedByKey(hostId), new StoredRecord.PinnedByRecord(hostId, incarnation), () -> {
                incarnations.onPinnedByDurable(hostId, incarnation);
                rollbackDetector.checkForSplitBrain();
                workers.postToAll(new WorkerEvent.PinsChanged());
            });
        }
    }

    /**
     * Called when a peer reports the features of a third host. Only those of a needed host are kept. Peers repeat the
     * report while that host is down, so any other would expire and return again and again.
     */
    void onFeatures(HostMessage.PeerFeatures report) {
        String hostId = report.hostId();
        if (!incarnations.isOwn(hostId) && addresses.contains(hostId)) {
            saveFeatures(hostId, incarnations.reports().onReport(report));
        }
    }

    private void save(String key, StoredRecord record, Runnable whenDurable) {
        workers.saveRecord(new WriteBatch.RecordWrite(key, RecordCodec.encode(record)), whenDurable);
    }

    private void saveFeatures(String hostId, WriteBatch.@Nullable RecordWrite write) {
        if (write != null) {
            workers.saveRecord(
                    write, () -> saveFeatures(hostId, incarnations.reports().onSaved(hostId)));
        }
    }
}
