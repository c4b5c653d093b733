package io.flotilla.sim.fleet;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.ForwardingLogDb;
import java.util.ArrayList;
import java.util.List;

/** A host's log store. It keeps {@link Copies} up to date, and checks each deletion of a replica. */
final class ObservedStore extends ForwardingLogDb {
    private final Cluster cluster;
    private final FleetHost host;

    ObservedStore(Cluster cluster, FleetHost host, LogDb store) {
        super(store);
        this.cluster = cluster;
        this.host = host;
        host.store = store;
    }

    @Override
    public void save(WriteBatch batch) throws LogDbException {
        super.save(batch);
        batch.removals().forEach(this::onDeleted);
        for (WriteBatch.RecordWrite record : batch.records()) {
            byte[] value = record.value();
            host.isKnownToPeers |= record.key().equals(RecordKeys.joinedKey());
            if (value != null && RecordKeys.isReplicaKey(record.key()) && !isDeletedLater(batch, record)) {
                onRecord(RecordCodec.decode(value, StoredRecord.class));
            }
        }
        batch.writes().forEach(this::onWrite);
    }

    private static boolean isDeletedLater(WriteBatch batch, WriteBatch.RecordWrite record) {
        List<WriteBatch.RecordWrite> records = batch.records();
        return records.subList(records.indexOf(record), records.size()).stream()
                .anyMatch(later -> later.key().equals(record.key()) && later.value() == null);
    }

    void onDeleted(ReplicaKey key) {
        GroupModel group = cluster.group(key.groupId());
        Copies.Copy copy = group.copies.on(host.id);
        if (copy == null || copy.replicaId != key.replicaId()) {
            return;
        }
        copy.present = false;
        cluster.log(host + " deletes " + key);
        cluster.reach("replica deleted");
        MembershipEntry committed = group.copies.committed();
        if (copy.lastTerm == copy.firstTerm && group.creation.mayReject(host, copy.replicaId)) {
            copy.lost = true;
            cluster.reach("initial member rejected");
        }
        if (copy.lost || committed == null) {
            return;
        }
        // A forced destruction, or that of an unfinished creation, bypasses the group's own log.
        boolean aborted = group.destroyRequested
                && (group.destroyForced || (group.creation.byRegistry && !group.creation.acknowledged))
                && committed.membership().members().containsKey(key.replicaId());
        if (committed.membership().features().destroyed() || aborted) {
            group.destroyed = true;
            group.tombstoneHosts.add(host.id);
            return;
        }
        cluster.require(
                !committed.membership().members().containsKey(key.replicaId()),
                Invariant.DELETED_SAFELY,
                () -> host + " deletes " + key + ", which is a member of " + committed);
        // A former member may return after a forced destruction, when no voter is left.
        cluster.require(
                group.destroyed || copy.witness || group.copies.anyLost() || group.copies.anyRestoredVoter(),
                Invariant.DELETED_SAFELY,
                () -> host + " deletes " + key + " before any voter has restored its state machine");
    }

    private void onRecord(StoredRecord record) {
        if (record instanceof StoredRecord.GroupRecord created) {
            Copies copies = cluster.group(created.groupId()).copies;
            Copies.Copy copy = new Copies.Copy(
                    host.id, created.replicaId(), created.initialMembership().isWitness(created.replicaId()));
            cluster.group(created.groupId()).creation.onStored(created);
            copies.add(copy);
            if (created.initialMembership().voters().containsKey(created.replicaId())) {
                copies.onMemberships(copy, List.of(new MembershipEntry(1, 1, created.initialMembership())));
            }
        } else if (record instanceof StoredRecord.MembershipsRecord changed) {
            cluster.group(changed.groupId()).copies.onMemberships(copy(changed.groupId()), changed.entries());
            cluster.onMembershipSaved.accept(cluster.group(changed.groupId()), host);
        } else if (record instanceof StoredRecord.SnapshotRecord snapshot) {
            copy(snapshot.groupId()).restoring = snapshot.installing();
        } else if (record instanceof StoredRecord.ClockRecord clock) {
            cluster.group(clock.groupId())
                    .clocks
                    .computeIfAbsent(host.id, id -> new ArrayList<>())
                    .add(clock);
        }
    }

    private void onWrite(LogWrite write) {
        Copies.Copy copy = copy(write.key().groupId());
        copy.parts.onWrite(cluster, write);
        LogStart start = write.start();
        if (start != null) {
            copy.lastIndex = start.index();
            copy.lastTerm = start.term();
        }
        for (EntryBlock block : write.blocks()) {
            if (block.isCompressed()) {
                checkCompressed(write, copy, block);
            }
            if (EntryKind.isTail(block.kind())) {
                cluster.reach("command stored in parts");
                cluster.commands.onTailStored(write.key().groupId(), block);
            }
            copy.lastIndex = block.lastIndex();
            copy.lastTerm = block.term();
        }
        copy.firstTerm = copy.firstTerm == 0 ? copy.lastTerm : copy.firstTerm;
    }

    private void checkCompressed(LogWrite write, Copies.Copy copy, EntryBlock block) {
        cluster.reach("compressed block stored");
        String event = host + " stores the compressed " + block + " of " + write.key();
        cluster.require(!copy.witness, Invariant.COMPRESSION, () -> event + ", which is a witness");
        cluster.require(
                cluster.group(write.key().groupId()).copies.hasUsedCompression(),
                Invariant.COMPRESSION,
                () -> event + ", whose group has not opted in");
        try {
            EntryBlock plain = EntryBlock.parse(block.bytes(), block.offset(), block.length(), write.groupUid())
                    .decompress();
            cluster.require(block.length() < plain.length(), Invariant.COMPRESSION, () -> event + " and saves nothing");
            if (block.entryCount() > 1) {
                // Replication rarely cuts a compressed block, so check a slice here.
                EntryBlock rest = block.slice(block.firstIndex() + 1, block.lastIndex() + 1, write.groupUid());
                EntryBlock.parse(rest.bytes(), rest.offset(), rest.length(), write.groupUid())
                        .decompress();
            }
        } catch (CorruptBlockException e) {
            throw cluster.world.violated(Invariant.COMPRESSION, event + ": " + e.getMessage());
        }
    }

    private Copies.Copy copy(long groupId) {
        Copies.Copy copy = cluster.group(groupId).copies.on(host.id);
        if (copy == null) {
            throw cluster.world.violated(
                    Invariant.GONE_FOR_GOOD, host + " writes to group " + groupId + ", of which it has no replica");
        }
        return copy;
    }

    @Override
    public List<EntryBlock> read(ReplicaKey key, long low, long high, int maxBytes) throws LogDbException {
        List<EntryBlock> blocks = super.read(key, low, high, maxBytes);
        host.memory.onRead(blocks);
        return blocks;
    }
}
