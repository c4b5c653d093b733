package io.flotilla.host.replicas;

import io.flotilla.codec.StoredRecord.SessionsRecord;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.SessionTable;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the session table of an on-disk state machine at a restart. The state machine may be ahead of the last
 * checkpoint, so the entries between the two are applied to the table only. A checkpoint is written at every sync that
 * follows a change of the table, before the log is compacted; so compacted entries after the checkpoint never changed
 * the table.
 */
public final class SessionRecovery {
    private static final int READ_BYTES = 1 << 20;

    private SessionRecovery() {}

    /** Whether the state machine has lost commands that the checkpoint counts as applied. */
    static boolean isBehind(ReplicaMachine machine, @Nullable SessionsRecord checkpoint) {
        return checkpoint != null && machine.appliedIndex() < checkpoint.commandIndex();
    }

    /**
     * Restores the session table. Blocks. On failure, closes the state machine and throws
     * {@link io.flotilla.FlotillaException.Unavailable}.
     */
    static void restore(
            ReplicaKey key, ReplicaMachine machine, @Nullable SessionsRecord recorded, long firstIndex, LogDb store) {
        boolean behind = isBehind(machine, recorded);
        if (behind && firstIndex > 1) {
            throw MachineOpener.closeAndCreateError(
                    key,
                    machine,
                    key + " state machine is at index " + machine.appliedIndex()
                            + " and has lost data that it had synced; call Groups.rebuild on this host");
        }
        SessionsRecord checkpoint = recorded == null || behind ? new SessionsRecord(0, 0, new byte[0]) : recorded;
        long high = machine.appliedIndex() + 1;
        try {
            machine.restoreSessions(
                    replay(
                            key,
                            machine.decodeSessions(checkpoint.table(), checkpoint.index()),
                            Math.max(checkpoint.index() + 1, firstIndex),
                            high,
                            store),
                    Math.max(machine.appliedIndex(), checkpoint.index()));
        } catch (LogDbException | CorruptBlockException | IllegalArgumentException e) {
            throw MachineOpener.closeAndCreateError(
                    key, machine, key + " cannot rebuild its sessions: " + e.getMessage());
        }
    }

    /** Applies the entries {@code [low, high)} to a table. Throws IllegalArgumentException if one is missing. */
    public static SessionTable replay(ReplicaKey key, SessionTable table, long low, long high, LogDb store)
            throws LogDbException {
        for (long next = low; next < high; ) {
            List<EntryBlock> blocks = store.read(key, next, high, READ_BYTES);
            if (blocks.isEmpty()) {
                throw new IllegalArgumentException("the log lacks entry " + next);
            }
            for (EntryBlock block : blocks) {
                table.replay(block.decompress(), next, high);
                next = block.lastIndex() + 1;
            }
        }
        return table;
    }
}
