package io.flotilla.shards.recording;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The writes of a leader's pending recordings, through which later calls read, so that a busy key needs no round trip
 * between its calls. A wrong overlay only makes calls wait. Only the apply task uses it.
 *
 * <p>The pending recordings of a key form a generation. If one of them takes no effect, the later ones have read what
 * will never be stored. That generation is dropped, and the key's next call begins another from the store. The
 * remaining recordings of the old generation then drop nothing, or a busy key would never recover.
 */
final class Overlay {
    private static final class Generation {
        final ByteBuffer key;
        Layer rows;
        int pending;

        Generation(ByteBuffer key, Layer rows) {
            this.key = key;
            this.rows = rows;
        }
    }

    private record Pending(long ticket, Generation generation, Layer writes) {}

    private Map<ByteBuffer, Generation> byKey = new HashMap<>();
    private ArrayDeque<Pending> pending = new ArrayDeque<>(0);

    /** The pending writes of a key; null if there are none. */
    @Nullable
    Layer of(byte[] key) {
        Generation generation = byKey.isEmpty() ? null : byKey.get(ByteBuffer.wrap(key));
        return generation == null ? null : generation.rows;
    }

    /** Whether a pending recording of a key concerns this hidden row. */
    boolean concerns(byte[] key, byte[] hiddenRow) {
        Layer rows = of(key);
        return rows != null && rows.has(hiddenRow);
    }

    /** @param prefix of the key's rows */
    void add(long ticket, byte[] key, byte[] prefix, Layer writes) {
        if (!writes.isEmpty()) {
            Generation generation =
                    byKey.computeIfAbsent(ByteBuffer.wrap(key), name -> new Generation(name, new Layer(prefix)));
            generation.rows.addAll(writes);
            generation.pending++;
            pending.addLast(new Pending(ticket, generation, writes));
        }
    }

    /** Called when a recording has taken effect. No earlier recording can take effect afterwards. */
    void onReplayed(long ticket) {
        dropBefore(ticket);
        if (!pending.isEmpty() && pending.element().ticket == ticket) {
            Pending applied = pending.remove();
            if (--applied.generation.pending == 0) {
                byKey.remove(applied.generation.key, applied.generation);
            } else {
                applied.generation.rows.removeAll(applied.writes);
            }
        }
    }

    /** The recordings that are still pending below this ticket will never take effect. */
    void dropBefore(long ticket) {
        while (!pending.isEmpty() && pending.element().ticket < ticket) {
            Generation lost = pending.remove().generation;
            byKey.remove(lost.key, lost);
        }
    }

    /** Leaves the layer that {@link #of} has returned to a detached call, and continues with a copy. */
    void freeze(byte[] key) {
        Generation generation = byKey.get(ByteBuffer.wrap(key));
        if (generation != null) {
            generation.rows = generation.rows.copy();
        }
    }

    void clear() {
        byKey = new HashMap<>();
        pending = new ArrayDeque<>(0);
    }
}
