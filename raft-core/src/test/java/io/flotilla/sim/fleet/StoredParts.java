package io.flotilla.sim.fleet;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.EntryKind;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The parts of commands in one replica's durable log. Counts the events that fall between a first part and its tail.
 */
final class StoredParts {
    /** The term of each part, by index. */
    private final NavigableMap<Long, Long> terms = new TreeMap<>();

    private boolean endsWithPart;

    void onWrite(Cluster cluster, LogWrite write) {
        if (write.start() != null) {
            if (endsWithPart) {
                cluster.reach("snapshot installed inside a command");
            }
            terms.clear();
            endsWithPart = false;
        }
        write.blocks().forEach(block -> onBlock(cluster, block));
        if (terms.containsKey(write.compactTo())) {
            cluster.reach("log compacted inside a command");
        }
        terms.headMap(write.compactTo(), true).clear();
    }

    private void onBlock(Cluster cluster, EntryBlock block) {
        terms.tailMap(block.firstIndex(), true).clear();
        if (terms.getOrDefault(block.firstIndex() - 1, block.term()) < block.term()) {
            cluster.reach("leader changed inside a command");
        }
        endsWithPart = block.kind() == EntryKind.PART;
        if (endsWithPart) {
            terms.put(block.firstIndex(), block.term());
        }
    }

    void onCrash(Cluster cluster) {
        if (endsWithPart) {
            cluster.reach("host crashed inside a command");
        }
    }
}
