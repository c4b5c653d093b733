package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.machine.Step;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the groups in an old format, by skipping the steps that would raise it. Their logs then have the entries that
 * an old release has written. Each entry is judged once, so all replicas and every replay agree.
 */
final class OldFormat {
    private final Map<String, Boolean> skipped = new HashMap<>();

    /** The result in place of a step beyond {@code format}; null for any other entry. */
    @Nullable
    Result skip(int format, long group, Command command, ReadView store) {
        int raisedTo = group == Shards.MAP_GROUP || command.length() == 0 ? 0 : formatOf(command.copyBytes());
        if (raisedTo == 0
                || !skipped.computeIfAbsent(
                        group + "/" + command.term() + "/" + command.index(), any -> raisedTo > format)) {
            return null;
        }
        ShardState state = ShardState.decode(store.get(RowKeys.state()));
        if (raisedTo == 2 && state.held().sizeOf(Ranges.IN) == 0) {
            state.featuresVersion = 0; // a new service waits for this answer
        }
        return new Result(0, Envelope.answer(state.encode()));
    }

    private static int formatOf(byte[] entry) {
        if (entry[0] == Opcode.ENABLE.code()) {
            return 2;
        } else if (entry[0] == Opcode.UPGRADE.code()) {
            return 3;
        } else if (entry[0] == Opcode.RAISE_FORMAT.code()) {
            return Arrays.equals(entry, new Step.RaiseFormat(4).encode()) ? 4 : 5;
        }
        return 0;
    }
}
