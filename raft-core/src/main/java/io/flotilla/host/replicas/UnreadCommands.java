package io.flotilla.host.replicas;

import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.ReadingRecord;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica from starting behind commands that its state machine has never read. The record of such commands is separate from
 * the quarantine, so {@code resume} does not clear it. Only a start whose state ends before them does. Thread safe.
 */
final class UnreadCommands {
    private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(30);

    private final Engine engine;
    private final ReplicaCatalog catalog;

    UnreadCommands(Engine engine, ReplicaCatalog catalog) {
        this.engine = engine;
        this.catalog = catalog;
    }

    /** Ignores the record of an earlier replica, which a release without this record has left behind. */
    static void restore(ReplicaCatalog.Entry entry, @Nullable ReadingRecord record) {
        if (record != null
                && record.groupUid() == entry.group.groupUid()
                && record.replicaId() == entry.group.replicaId()) {
            entry.readsBatches = true;
            entry.unreadIndex = record.unreadIndex();
        }
    }

    /** Whether a state of this replica with that last command claims commands that were never read. */
    static boolean areCovered(ReplicaCatalog.Entry entry, long commandIndex) {
        return entry.unreadIndex != 0 && commandIndex >= entry.unreadIndex;
    }

    /** Records what the state machine reads. The apply thread writes the record, so a stop of the replica cannot lose it. */
    void watch(ReplicaCatalog.Entry entry, ReplicaMachine machine) {
        machine.restoreReading(entry.readsBatches, unreadIndex -> {
            entry.readsBatches = true;
            entry.unreadIndex = unreadIndex;
            if (entry.equals(catalog.get(entry.group.groupId()))) {
                var unused = save(entry, unreadIndex);
            }
        });
    }

    /** Closes the state machine and throws, unless the log will replay the unread commands. */
    static void requireReplay(ReplicaCatalog.Entry entry, ReplicaMachine machine) {
        if (areCovered(entry, machine.commandIndex())) {
            String alternative = machine.kind() == StateMachineKind.ON_DISK
                    ? "; or set the stored index back to the last command that was applied, so that the log replays the rest"
                    : "";
            throw MachineOpener.closeAndCreateError(
                    entry.key(),
                    machine,
                    entry.key() + " state machine has applied index " + machine.commandIndex()
                            + ", but its update never read the command at index " + entry.unreadIndex
                            + MachineOpener.REMEDY + alternative);
        }
    }

    /** Forgets the unread commands, before a state machine applies them. Blocks. */
    void clear(ReplicaCatalog.Entry entry, ReplicaMachine machine) {
        if (entry.unreadIndex == 0) {
            return;
        }
        try {
            engine.await(save(entry, 0), RECORD_TIMEOUT);
        } catch (RuntimeException e) {
            MachineOpener.close(entry.key(), machine::close);
            throw e;
        }
        entry.unreadIndex = 0;
    }

    private CompletableFuture<@Nullable Void> save(ReplicaCatalog.Entry entry, long unreadIndex) {
        long groupId = entry.group.groupId();
        ReadingRecord record = new ReadingRecord(entry.group.groupUid(), entry.group.replicaId(), unreadIndex);
        return engine.workers()
                .saveRecord(groupId, new RecordWrite(RecordKeys.readingKey(groupId), RecordCodec.encode(record)));
    }
}
