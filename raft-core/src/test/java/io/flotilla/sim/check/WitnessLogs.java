package io.flotilla.sim.check;

import io.flotilla.model.EntryBlock;
import io.flotilla.sim.World;
import java.util.HashMap;
import java.util.Map;

/**
 * Gives each entry of a witness the content that a full replica stored under the same index and term, so that all log
 * checkers apply to witnesses too. An entry that no full replica has stored violates {@link Invariant#WITNESS}.
 */
final class WitnessLogs {
    private record Position(long group, long index, long term) {}

    private final Map<Position, Chain.Content> stored = new HashMap<>();

    /** Appends a block to the durable log of a full replica or a witness. */
    void append(World world, GroupFacts group, ReplicaFacts replica, EntryBlock block) {
        if (world.shape().witnesses() == 0) {
            replica.disk.append(block);
            return;
        }
        replica.disk.append(block, entry -> {
            Position position = new Position(group.id, entry.index(), block.term());
            if (!replica.witness) {
                stored.put(position, Chain.Content.of(block, entry));
            }
            Chain.Content content = stored.get(position);
            if (content == null) {
                throw world.violated(
                        Invariant.WITNESS,
                        "witness " + replica.id + " stores an entry that no full replica has stored: " + position);
            }
            // Membership entries must arrive whole, so a stripped one has to show as a mismatch.
            return content.command() == 0 && content.step() == null ? Chain.Content.of(block, entry) : content;
        });
    }
}
