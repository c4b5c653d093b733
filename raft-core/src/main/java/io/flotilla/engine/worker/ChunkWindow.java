package io.flotilla.engine.worker;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The chunks that one attempt of a snapshot transfer has requested and not yet stored. The sender paces them, so the
 * window only has to cover the round trip, without letting requests wait until they time out. Owned by the step worker.
 */
public final class ChunkWindow {
    public static final int MAX_CHUNKS = 256;

    /** The window grows while chunks arrive within this time, and shrinks otherwise. */
    private static final long TARGET_LATENCY_NS = 1_000_000_000L;

    private static final int GROWTH_PER_CHUNK = 2;

    /** A requested chunk. */
    public static final class Chunk {
        public final long offset;
        private final long requestedNs;
        private byte @Nullable [] bytes;

        private Chunk(long offset, long requestedNs) {
            this.offset = offset;
            this.requestedNs = requestedNs;
        }
    }

    private final long fileBytes;
    private final ArrayDeque<Chunk> requested = new ArrayDeque<>();
    private long nextOffset;
    /** The sender chooses the size, and keeps it for all chunks but the last. 0 until the first has arrived. */
    private int chunkBytes;

    private int size = 1;
    private int storing;
    private @Nullable String failure;
    private boolean busy;

    ChunkWindow(long offset, long fileBytes) {
        this.nextOffset = offset;
        this.fileBytes = fileBytes;
    }

    /**
     * The next chunk to request; null if there is none, or the window is full. One chunk may exceed {@code maxBytes}.
     */
    public @Nullable Chunk next(long maxBytes, long nowNs) {
        long held = (long) requested.size() + storing;
        if (failure != null
                || nextOffset >= fileBytes
                || requested.size() >= size
                || (held > 0 && (held + 1) * chunkBytes > maxBytes)) {
            return null;
        }
        Chunk chunk = new Chunk(nextOffset, nowNs);
        requested.add(chunk);
        nextOffset += chunkBytes;
        return chunk;
    }

    public void onArrived(Chunk chunk, byte[] bytes, long nowNs) {
        if (chunkBytes == 0) {
            chunkBytes = bytes.length;
            nextOffset += chunkBytes;
        } else if (bytes.length != Math.min(chunkBytes, fileBytes - chunk.offset)) {
            onFailed("the sender changed the size of its chunks from " + chunkBytes + " to " + bytes.length + " bytes");
            return;
        }
        chunk.bytes = bytes;
        size = nowNs - chunk.requestedNs < TARGET_LATENCY_NS
                ? Math.min(MAX_CHUNKS, size + GROWTH_PER_CHUNK)
                : Math.max(1, size - 1);
    }

    /** Ends the attempt, once the chunks that have arrived in order are stored. */
    public void onFailed(String reason) {
        failure = failure == null ? reason : failure;
    }

    /** As {@link #onFailed}, for a request that was refused only because of other work. */
    public void onBusy(String reason) {
        busy |= failure == null;
        onFailed(reason);
    }

    public boolean wasBusy() {
        return busy;
    }

    public @Nullable String failure() {
        return failure;
    }

    /**
     * Removes the chunks that can be stored now, in order. Unless there are none, call {@link #onStored} afterwards.
     */
    public List<byte[]> takeArrived() {
        List<byte[]> arrived = new ArrayList<>();
        while (storing == 0 && !requested.isEmpty() && requested.element().bytes != null) {
            arrived.add(Objects.requireNonNull(requested.remove().bytes));
        }
        storing += arrived.size();
        return arrived;
    }

    public boolean isStoring() {
        return storing > 0;
    }

    public void onStored() {
        storing = 0;
    }
}
