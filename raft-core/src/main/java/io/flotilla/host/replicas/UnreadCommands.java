package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.ReadingRecord;
import io.flotilla.engine.StepWorkers;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a replica from starting behind commands that its state machine did not complete: those that it never read, and
 * the one on which it threw. The record of such commands is separate from the quarantine, so {@code resume} does not
 * clear it. A start whose state ends before them does, and so does {@link io.flotilla.StoppedHost#acceptState}. Thread
 * safe.
 */
public final class UnreadCommands {
    private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(30);

    private final HostThreads threads;
    private final StepWorkers workers;
    private final ReplicaCatalog catalog;

    /** By group: the newest record, until it is durable. */
    private final Map<Long, RecordWrite> unsaved = new ConcurrentSkipListMap<>();

    UnreadCommands(HostThreads threads, StepWorkers workers, ReplicaCatalog catalog) {
        this.threads = threads;
        this.workers = workers;
        this.catalog = catalog;
    }

    /** Whether the record is this replica's. A release without this record leaves that of an earlier replica behind. */
    public static boolean belongsTo(ReadingRecord record, long groupUid, long replicaId) {
        return record.groupUid() == groupUid && record.replicaId() == replicaId;
    }

    static void restore(ReplicaCatalog.Entry entry, @Nullable ReadingRecord record) {
        if (record != null && belongsTo(record, entry.group.groupUid(), entry.group.replicaId())) {
            entry.readsBatches = true;
            entry.unreadIndex = record.unreadIndex();
        }
    }

    /** Whether a state with that last command claims the commands from {@code unreadIndex}, which is 0 for none. */
    public static boolean areCovered(long unreadIndex, long commandIndex) {
        return unreadIndex != 0 && commandIndex >= unreadIndex;
    }

    /** Describes a state that {@linkplain #areCovered covers} unread commands, and the remedies. */
    public static String describe(long unreadIndex, long commandIndex, StateMachineKind kind) {
        String replay = kind == StateMachineKind.ON_DISK
                ? "; or set the stored index back to the last command that was applied, so that the log replays the rest"
                : "";
        return "state machine has applied index " + commandIndex
                + ", but an earlier update did not complete the command at index " + unreadIndex
                + MachineOpener.REMEDY + replay
                + "; or, if the state is correct or no better copy exists, call StoppedHost.acceptState";
    }

    /**
     * Records what the state machine reads. The apply thread writes the record, so a stop of the replica cannot lose
     * it.
     */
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
        if (areCovered(entry.unreadIndex, machine.commandIndex())) {
            throw MachineOpener.closeAndCreateError(
                    entry.key(),
                    machine,
                    entry.key() + " " + describe(entry.unreadIndex, machine.commandIndex(), machine.kind()));
        }
    }

    /** Forgets the unread commands, before a state machine applies them. Blocks. */
    void clear(ReplicaCatalog.Entry entry, ReplicaMachine machine) {
        if (entry.unreadIndex == 0) {
            return;
        }
        try {
            threads.await(save(entry, 0), RECORD_TIMEOUT);
        } catch (RuntimeException e) {
            MachineOpener.close(entry.key(), machine::close);
            throw e instanceof FlotillaException.DeadlineExceeded
                            || Thread.currentThread().isInterrupted()
                    ? new FlotillaException.Unavailable(
                            Outcome.NOT_APPLIED,
                            entry.key()
                                    + " cannot start, because the log store has not written its record; check the disk, and try again",
                            e)
                    : e;
        }
        entry.unreadIndex = 0;
    }

    private CompletableFuture<@Nullable Void> save(ReplicaCatalog.Entry entry, long unreadIndex) {
        long groupId = entry.group.groupId();
        ReadingRecord record = new ReadingRecord(entry.group.groupUid(), entry.group.replicaId(), unreadIndex);
        RecordWrite write = new RecordWrite(RecordKeys.readingKey(groupId), RecordCodec.encode(record));
        unsaved.put(groupId, write);
        return workers.saveRecord(groupId, write).thenRun(() -> unsaved.remove(groupId, write));
    }

    /** The records that a closing host must still write. It stops its step workers before it waits for the updates. */
    List<RecordWrite> unsavedRecords() {
        return List.copyOf(unsaved.values());
    }
}
