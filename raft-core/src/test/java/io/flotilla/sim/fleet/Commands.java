package io.flotilla.sim.fleet;

import io.flotilla.config.Limits;
import io.flotilla.model.EntryBlock;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.Command;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Makes the clients' commands, checks that each arrives with exactly its bytes, and counts those that were cut. */
final class Commands {
    private record Position(long groupId, long index, long term) {}

    private final Cluster cluster;
    private final Map<Long, Integer> lengths = new HashMap<>();
    private final Set<Position> tails = new HashSet<>();
    private final Set<Long> committed = new HashSet<>();
    private long cut;

    Commands(Cluster cluster) {
        this.cluster = cluster;
    }

    byte[] create(long commandId, int length) {
        lengths.put(commandId, length);
        return bytesOf(commandId, length);
    }

    void onTailStored(long groupId, EntryBlock tail) {
        tails.add(new Position(groupId, tail.firstIndex(), tail.term()));
    }

    /** Counts a command once, however many replicas apply it. */
    void onApplied(long groupId, long commandId, Command command) {
        if (committed.add(commandId) && tails.contains(new Position(groupId, command.index(), command.term()))) {
            cut++;
        }
    }

    CutShare cutShare() {
        return new CutShare(1, committed.size(), cut);
    }

    void requireWhole(byte[] command, String receiver) {
        long commandId = ByteBuffer.wrap(command).getLong();
        Integer length = lengths.get(commandId);
        cluster.require(
                length != null && Arrays.equals(command, bytesOf(commandId, length)),
                Invariant.WHOLE_COMMANDS,
                () -> receiver + " gets " + command.length + " bytes that are not command " + commandId + " of "
                        + length);
        if (command.length > Limits.MAX_FRAME_BYTES) {
            cluster.reach(receiver + " got a command above the frame size");
        }
    }

    /**
     * The id, then short runs of equal bytes. They can be compressed, and differ between commands and between parts.
     */
    private static byte[] bytesOf(long commandId, int length) {
        byte[] bytes = ByteBuffer.allocate(length).putLong(commandId).array();
        for (int i = Long.BYTES; i < length; i++) {
            bytes[i] = (byte) (commandId + i / 37);
        }
        return bytes;
    }
}
