package io.flotilla.server;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.placement.PlacementConfig;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Compares this server's wall clock with those of the other servers. Thread safe, and no method blocks. */
final class ClockWatch {
    /** The host call that answers the wall clock in milliseconds, as a big-endian i64. */
    static final String SERVICE = "flotilla.server.clock";

    static final long INTERVAL_SECONDS = 5;

    private static final long TOLERANCE_MS = 5_000;
    private static final Duration ASK = Duration.ofSeconds(2);

    /** @param aheadMs the least by which this server's clock is ahead of the peer's; negative if it is behind */
    private record Offset(String peer, long aheadMs) {}

    private final ServerParts server;
    private final LongSupplier wallClockMs;
    /** The offsets to the peers that answered the last poll, sorted by their value. */
    private volatile List<Offset> offsets = List.of();

    ClockWatch(ServerParts server, LongSupplier wallClockMs) {
        this.server = server;
        this.wallClockMs = wallClockMs;
    }

    void register() {
        server.host()
                .calls()
                .register(
                        SERVICE,
                        request -> CompletableFuture.completedFuture(ByteBuffer.allocate(Long.BYTES)
                                .putLong(wallClockMs.getAsLong())
                                .array()));
    }

    /** Asks all other servers. Those that are down do not count. */
    void refresh() {
        PlacementConfig config = server.host().placement().cached();
        if (config == null) {
            return;
        }
        List<CompletableFuture<@Nullable Offset>> asked = config.hosts().keySet().stream()
                .filter(id -> !id.equals(server.id()))
                .map(this::measure)
                .toList();
        var unused = CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> offsets = asked.stream()
                        .map(CompletableFuture::join)
                        .filter(Objects::nonNull)
                        .sorted(Comparator.comparingLong(Offset::aheadMs))
                        .toList());
    }

    /** Blames this server only if most of its peers disagree with it. Of two servers, both are blamed. */
    List<Problem> problems() {
        List<Offset> all = offsets;
        List<Offset> differing = all.stream()
                .filter(each -> Math.abs(each.aheadMs) > TOLERANCE_MS)
                .toList();
        if (2 * differing.size() <= all.size()) {
            return List.of();
        }
        long aheadMs = differing.get(differing.size() / 2).aheadMs;
        return List.of(Problem.of(
                ProblemKind.CLOCK_WRONG,
                String.format(
                        Locale.ROOT,
                        "this server's clock is %d s %s that of %s, so the dates of the groups that it leads differ; synchronize the clocks",
                        Math.round(Math.abs(aheadMs) / 1_000.0),
                        aheadMs > 0 ? "ahead of" : "behind",
                        differing.stream().map(Offset::peer).sorted().collect(Collectors.joining(", ")))));
    }

    /** By how much this clock is ahead of the median of all servers' clocks; NaN if no peer has answered. */
    double offsetSeconds() {
        List<Offset> all = offsets;
        long[] sorted = LongStream.concat(all.stream().mapToLong(Offset::aheadMs), LongStream.of(0))
                .sorted()
                .toArray();
        return all.isEmpty() ? Double.NaN : (sorted[all.size() / 2] + sorted[sorted.length / 2]) / 2_000.0;
    }

    /** The peer has read its clock between the two local readings, so a slow call cannot look like an offset. */
    private CompletableFuture<@Nullable Offset> measure(String peer) {
        long sentMs = wallClockMs.getAsLong();
        return server.host().calls().call(peer, SERVICE, new byte[0], ASK).handle((answer, failure) -> {
            if (failure != null || answer.length < Long.BYTES) {
                return null;
            }
            long peerMs = ByteBuffer.wrap(answer).getLong();
            return new Offset(peer, peerMs < sentMs ? sentMs - peerMs : Math.min(0, wallClockMs.getAsLong() - peerMs));
        });
    }
}
