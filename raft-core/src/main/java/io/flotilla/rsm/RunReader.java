package io.flotilla.rsm;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.LargeCommand;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed entries of a {@link LargeCommand}, one block at a time. Blocks while it reads the log store.
 *
 * @param inMemory adjacent blocks of the run that need not be read; may be empty
 */
public record RunReader(LogDb store, ReplicaKey key, List<EntryBlock> inMemory) {
    /** The block that contains {@code index}; null if the log does not have it. */
    public @Nullable EntryBlock blockAt(long index) throws LogDbException {
        long position = inMemory.isEmpty() ? -1 : index - inMemory.get(0).firstIndex();
        if (position >= 0 && position < inMemory.size()) {
            return inMemory.get((int) position);
        }
        List<EntryBlock> blocks = store.read(key, index, index + 1, 1);
        return blocks.isEmpty() ? null : blocks.get(0);
    }

    /** Passes the parts {@code [low, high)} to {@code sink}. Returns false at the first that the log does not have. */
    public boolean readParts(long low, long high, Consumer<EntryBlock> sink) throws LogDbException {
        for (long index = low; index < high; index++) {
            EntryBlock part = blockAt(index);
            if (part == null) {
                return false;
            }
            sink.accept(part);
        }
        return true;
    }

    /** The command that ends with {@code tail}, as one entry; null if a part has been compacted. */
    public @Nullable EntryBlock join(EntryBlock tail) throws LogDbException {
        LargeCommand command = new LargeCommand(tail);
        return readParts(LargeCommand.firstIndex(tail), tail.firstIndex(), command::add) ? command.finish() : null;
    }
}
