package io.flotilla.host.offline;

import static java.util.Objects.requireNonNullElse;

import io.flotilla.LogOutline;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.host.replicas.MachineOpener;
import io.flotilla.host.replicas.SessionRecovery;
import io.flotilla.host.replicas.UnreadCommands;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.raft.Repair;
import io.flotilla.rsm.SessionTable;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Offline verification and truncation of one replica's log and snapshot, for {@link io.flotilla.StoppedHost}. */
public record StoredLog(RecoveredLog log, LogDb store, Map<String, byte[]> records, SnapshotStorage snapshots) {
    private static final int READ_BYTES = 1 << 20;
    private static final int OUTLINED_TERMS = 8;
    private static final int SEARCHED_ENTRIES = 256;

    /** Reads every entry and the snapshot, which verifies their checksums. */
    public void verify() throws LogDbException, IOException {
        forEachEntry(log.terms().firstIndex(), log.terms().lastIndex() + 1, entry -> {});
        StoredRecord.SnapshotRecord snapshot = snapshot();
        if (snapshot != null && hasFile(snapshot)) {
            try (SnapshotStorage.StoredFile file = snapshots.open(snapshot.name())) {
                new SnapshotReader(file).verify();
            }
        }
    }

    /** Reads the log backwards, up to its last command. */
    public LogOutline outline() throws LogDbException, IOException {
        TermRuns runs = log.terms();
        Deque<LogOutline.TermEnd> ends = new ArrayDeque<>();
        Map<Long, Integer> byHistory = new TreeMap<>();
        for (long index = runs.lastIndex(), before = -1; index > 0 && index != before; ) {
            long term = runs.termAt(index);
            boolean isNewTerm = ends.isEmpty() || ends.getFirst().term() != term;
            if (isNewTerm && byHistory.merge(Repair.historyOf(term), 1, Integer::sum) <= OUTLINED_TERMS) {
                ends.addFirst(new LogOutline.TermEnd(term, index));
            }
            before = index;
            index = runs.lastIndexWithTermAtMost(index, term - 1);
        }
        return new LogOutline(List.copyOf(ends), lastCommandIndex());
    }

    private long lastCommandIndex() throws LogDbException, IOException {
        long first = log.terms().firstIndex();
        long[] found = {0};
        for (long high = log.terms().lastIndex() + 1; high > first && found[0] == 0; high -= SEARCHED_ENTRIES) {
            forEachEntry(Math.max(first, high - SEARCHED_ENTRIES), high, entry -> {
                found[0] = isCommand(entry) ? entry.index() : found[0];
            });
        }
        if (found[0] != 0) {
            return found[0];
        }
        long compacted = first - 1;
        StoredRecord.SnapshotRecord snapshot = snapshot();
        return snapshot != null && snapshot.index() >= compacted
                ? Math.min(snapshot.commandIndex(), compacted)
                : compacted;
    }

    /** A client that only reads also opens a session. */
    private static boolean isCommand(EntryCursor entry) {
        return EntryKind.isSession(entry.kind())
                ? entry.payloadLength() > 0 && entry.buffer().getByte(entry.payloadOffset()) == SessionEntry.COMMAND
                : EntryKind.isCommand(entry.kind()) || EntryKind.isTail(entry.kind());
    }

    /** Visits the entries {@code [low, high)}. The cursor is valid only during each call. */
    void forEachEntry(long low, long high, Consumer<EntryCursor> visitor) throws LogDbException, IOException {
        EntryCursor cursor = new EntryCursor();
        for (long next = low; next < high; ) {
            List<EntryBlock> blocks = store.read(log.key(), next, high, READ_BYTES);
            if (blocks.isEmpty()) {
                throw new IOException("the log lacks entry " + next);
            }
            for (EntryBlock block : blocks) {
                for (cursor.wrap(block.decompress()); cursor.next(); ) {
                    if (cursor.index() >= next && cursor.index() < high) {
                        visitor.accept(cursor);
                    }
                }
            }
            next = blocks.get(blocks.size() - 1).lastIndex() + 1;
        }
    }

    /**
     * Returns why the replica could not start if its on-disk state machine were at {@code openedIndex}; null if it
     * could start.
     */
    public @Nullable String reasonCannotStart(long openedIndex) {
        StoredRecord.SnapshotRecord snapshot = snapshot();
        if (snapshot != null && snapshot.installing()) {
            return null;
        }
        long unreadIndex = unreadIndex();
        if (UnreadCommands.areCovered(unreadIndex, openedIndex)) {
            return UnreadCommands.describe(unreadIndex, openedIndex, StateMachineKind.ON_DISK);
        }
        long applied = MachineOpener.appliedIndex(openedIndex, snapshot);
        if (snapshot != null
                && !UnreadCommands.areCovered(unreadIndex, snapshot.commandIndex())
                && hasFile(snapshot)
                && snapshot.index() >= log.terms().firstIndex() - 1) {
            // If the state machine is behind, the next start restores it from this snapshot.
            return MachineOpener.replayProblem(Math.max(applied, snapshot.index()), log.terms());
        }
        StoredRecord.SessionsRecord sessions =
                read(RecordKeys.sessionsKey(log.key().groupId()), StoredRecord.SessionsRecord.class);
        if (sessions != null && applied < sessions.commandIndex() && log.terms().firstIndex() > 1) {
            return "state machine has applied index " + applied + ", but had synced index " + sessions.commandIndex()
                    + ": state machine data is missing; restore it from a backup";
        }
        return MachineOpener.replayProblem(applied, log.terms());
    }

    /** Returns the write that clears the record of unread commands. The batch is empty if there are none. */
    public WriteBatch clearUnreadCommands() {
        WriteBatch batch = new WriteBatch();
        if (unreadIndex() != 0) {
            byte[] cleared = RecordCodec.encode(
                    new StoredRecord.ReadingRecord(log.groupUid(), log.key().replicaId(), 0));
            batch.records()
                    .add(new WriteBatch.RecordWrite(
                            RecordKeys.readingKey(log.key().groupId()), cleared));
        }
        return batch;
    }

    private long unreadIndex() {
        StoredRecord.ReadingRecord record =
                read(RecordKeys.readingKey(log.key().groupId()), StoredRecord.ReadingRecord.class);
        return record != null
                        && UnreadCommands.belongsTo(
                                record, log.groupUid(), log.key().replicaId())
                ? record.unreadIndex()
                : 0;
    }

    /** A disposable file is deleted before its record changes. */
    private boolean hasFile(StoredRecord.SnapshotRecord snapshot) {
        try {
            return snapshot.hasFile()
                    && !snapshot.isDirectory()
                    && (!snapshot.isDisposable() || snapshots.names().contains(snapshot.name()));
        } catch (IOException e) {
            return true; // reading the file reports the failure
        }
    }

    public StoredRecord.@Nullable SnapshotRecord snapshot() {
        return read(RecordKeys.snapshotKey(log.key().groupId()), StoredRecord.SnapshotRecord.class);
    }

    /**
     * Returns the writes that drop the entries up to {@code applied} and an older snapshot. The batch is empty if the
     * log cannot be truncated there.
     */
    public WriteBatch truncate(long applied, boolean hasSessions) throws LogDbException {
        WriteBatch batch = new WriteBatch();
        long groupId = log.key().groupId();
        StoredRecord.SnapshotRecord snapshot = snapshot();
        StoredRecord.SessionsRecord sessions = requireNonNullElse(
                read(RecordKeys.sessionsKey(groupId), StoredRecord.SessionsRecord.class),
                new StoredRecord.SessionsRecord(0, 0, new byte[0]));
        if (applied < Math.max(1, log.terms().firstIndex() - 1)
                || applied < sessions.commandIndex()
                || (snapshot != null && snapshot.installing())) {
            return batch;
        }
        if (hasSessions && sessions.index() < applied) {
            byte[] table = SessionRecovery.replay(
                            log.key(),
                            new SessionTable(sessions.table()),
                            Math.max(sessions.index() + 1, log.terms().firstIndex()),
                            applied + 1,
                            store)
                    .encode();
            batch.records()
                    .add(new WriteBatch.RecordWrite(
                            RecordKeys.sessionsKey(groupId),
                            RecordCodec.encode(new StoredRecord.SessionsRecord(applied, applied, table))));
        }
        if (snapshot != null && snapshot.index() <= applied) {
            batch.records().add(new WriteBatch.RecordWrite(RecordKeys.snapshotKey(groupId), null));
        }
        batch.writes()
                .add(new LogWrite(log.key(), log.groupUid(), log.lastWriteId() + 1, null, applied, List.of(), applied));
        return batch;
    }

    private <R extends StoredRecord> @Nullable R read(String key, Class<R> type) {
        byte[] bytes = records.get(key);
        return bytes == null ? null : HostIdentity.decode(key, bytes, type);
    }
}
