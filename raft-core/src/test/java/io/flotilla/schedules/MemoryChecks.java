package io.flotilla.schedules;

import io.flotilla.model.internal.Update;
import java.util.HashMap;
import java.util.Map;

/** Unapplied entries stay in memory up to a limit, so a state machine that keeps up causes no reads of the store. */
final class MemoryChecks implements Checks {
    /** Less than the protocol keeps at the least, by more than one block. */
    private static final long FEW_BYTES = 2048;

    /** By node: entries up to here may have left its memory, or were never in it. */
    private final Map<Long, Long> stored = new HashMap<>();

    private long bytes;

    @Override
    public void onUpdate(ProtocolNode node, Update update) {
        measure(node);
    }

    /** Entries can arrive and be evicted within one round, before its update. */
    @Override
    public void onTaken(ProtocolNode node, Object input) {
        measure(node);
    }

    private void measure(ProtocolNode node) {
        bytes = 0;
        node.raft().reportGauges((what, amount) -> {
            if (what.equals("log_bytes")) {
                bytes += amount;
            }
        });
        if (bytes > FEW_BYTES) {
            stored.put(node.id(), node.raft().lastIndex());
        }
    }

    @Override
    public void onReadToApply(ProtocolNode node, long first) {
        Checks.expect(first <= stored.getOrDefault(node.id(), 0L), node, "forgot what it has not applied, from", first);
    }

    @Override
    public void onRestart(ProtocolNode node, long applied) {
        stored.put(node.id(), node.disk().lastIndex());
    }
}
