package io.flotilla.sim.check;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.sim.World;

/**
 * Gives each entry of a witness the content that a full replica stored under the same index and term, so that all log
 * checkers apply to witnesses too. An entry that no full replica has stored violates {@link Invariant#WITNESS}.
 */
final class WitnessLogs {
    /** Recorded in place of a membership entry's content. A witness must receive that entry whole. */
    private static final long WHOLE = 1;

    private WitnessLogs() {}

    /** Appends a block to the durable log of a full replica or a witness. */
    static void append(World world, GroupFacts group, ReplicaFacts replica, EntryBlock stored) {
        EntryBlock block = stored.decompress();
        replica.disk.append(block, entry -> {
            Chain.Content own = Chain.Content.of(block, entry);
            if (!replica.witness) {
                group.contentHashes.record(
                        entry.index(), block.term(), entry.kind() == EntryKind.MEMBERSHIP ? WHOLE : own.hash());
                return own;
            }
            long hash = group.contentHashes.get(entry.index(), block.term());
            if (hash == 0) {
                throw world.violated(
                        Invariant.WITNESS,
                        group + " witness " + replica.id + " stores entry " + entry.index() + " of term " + block.term()
                                + ", which no full replica has stored");
            }
            return hash == WHOLE ? own : new Chain.Content(hash, 0, null);
        });
    }
}
