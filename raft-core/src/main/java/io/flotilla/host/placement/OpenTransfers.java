package io.flotilla.host.placement;

import io.flotilla.FlotillaException;
import java.io.Closeable;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;

/** The uploads or the exports that a host has open. It closes those whose caller has left. Thread safe. */
final class OpenTransfers<T extends OpenTransfers.Transfer> {
    private static final int MAX_OPEN = 16;
    private static final long IDLE_NS = 30_000_000_000L;

    /** Its {@code close} may block. */
    interface Transfer extends Closeable {
        /** Whether the host works on it, so that it needs no caller. */
        boolean isBusy();
    }

    private final class Held {
        final T transfer;
        volatile long usedNs = host.requests().nowNs();

        Held(T transfer) {
            this.transfer = transfer;
        }
    }

    private final PlacementContext host;
    private final String kind;
    /** Guarded by this. */
    private final Map<Long, Held> open = new TreeMap<>();

    OpenTransfers(PlacementContext host, String kind) {
        this.host = host;
        this.kind = kind;
    }

    /** @param maker must not block */
    T open(long key, Supplier<T> maker) {
        Held held;
        synchronized (this) {
            T known = use(key);
            if (known != null) {
                return known;
            } else if (open.size() >= MAX_OPEN) {
                throw new FlotillaException.Busy(
                        "host " + host.network().hostId() + " already runs " + MAX_OPEN + " " + kind);
            }
            held = new Held(maker.get());
            open.put(key, held);
        }
        endWhenIdle(key, held);
        return held.transfer;
    }

    /** Returns a transfer for its caller, who has thus not left; null if there is none. */
    synchronized @Nullable T use(long key) {
        Held held = open.get(key);
        if (held != null) {
            held.usedNs = host.requests().nowNs();
        }
        return peek(key);
    }

    synchronized @Nullable T peek(long key) {
        Held held = open.get(key);
        return held == null ? null : held.transfer;
    }

    void end(long key) {
        Held held;
        synchronized (this) {
            held = open.remove(key);
        }
        if (held != null && !host.threads().files.offer(() -> CloseHelper.quietClose(held.transfer))) {
            CloseHelper.quietClose(held.transfer);
        }
    }

    /** Runs a step that reads or writes a file. */
    <R> CompletableFuture<R> onFileThread(Supplier<R> step) {
        return CompletableFuture.supplyAsync(step, task -> {
            if (!host.threads().files.offer(task)) {
                throw new FlotillaException.Busy("too many file transfers are queued, or the host is closing");
            }
        });
    }

    /** A host that closes refuses the timer. */
    private void endWhenIdle(long key, Held held) {
        host.requests().delay(0, IDLE_NS / 6, (nothing, refusal) -> {
            if (held.transfer.equals(peek(key))) {
                boolean idle = !held.transfer.isBusy() && host.requests().nowNs() - held.usedNs > IDLE_NS;
                if (idle || refusal != null) {
                    end(key);
                } else {
                    endWhenIdle(key, held);
                }
            }
        });
    }
}
