package io.flotilla.example.benchmark.documents;

import static io.flotilla.example.infrastructure.Hosts.TIMEOUT;

import io.flotilla.ClusterClient;
import io.flotilla.NamedGroups;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.ClusterAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Compares 10,000 named groups on three servers with groups by id, and restores one of 100 MB under load. */
final class NamesRun {
    static final int GROUPS = 10_000;

    private static final int OUTSTANDING = 1024;
    private static final int PAIRS = 3;
    private static final long SLICE_NS = 4_000_000_000L;
    private static final long PACE_NS = 5_000_000;
    private static final int FILL_COMMANDS = 100;
    private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);

    private final ClusterClient client;
    private final NamedGroups tenants;
    private final List<String> names =
            IntStream.range(0, GROUPS).mapToObj(NamesRun::nameOf).toList();
    private final SplittableRandom random = new SplittableRandom(1);
    /** Calls to other groups than the restored one. */
    private final LongAdder failed = new LongAdder();

    private NamesRun(ClusterClient client) {
        this.client = client;
        this.tenants = NamedGroups.of(client);
    }

    static String nameOf(int number) {
        return "tenant-" + number;
    }

    static String measure(Path directory) throws IOException {
        double byId;
        try (Servers servers = start(directory.resolve("ids"));
                ClusterClient client = servers.connect()) {
            byId = new NamesRun(client).createAll(false);
        }
        try (Servers servers = start(directory.resolve("names"));
                ClusterClient client = servers.connect()) {
            NamesRun run = new NamesRun(client);
            return String.format(
                    Locale.ROOT,
                    "\"created_by_id_per_s\":%.0f,\"created_by_name_per_s\":%.0f,%s,%s,\"failed\":%s",
                    byId,
                    run.createAll(true),
                    run.compareWrites(),
                    run.restore(directory.resolve("tenant.snapshot")),
                    run.failed);
        }
    }

    private static Servers start(Path directory) throws IOException {
        Servers servers = new Servers("names", NamesServer.class, directory, Servers.INITIAL.size())
                .withJvmFlags(List.of("-Xmx1g"));
        for (String id : Servers.INITIAL) {
            servers.start(id);
        }
        return servers;
    }

    /** Returns the groups per second. */
    private double createAll(boolean byName) {
        Hosts.retry(() -> {
            if (!ClusterAdmin.of(client).status(TIMEOUT).isHealthy()) {
                throw new CompletionException("the cluster is not healthy", null);
            }
            return true;
        });
        long startNs = System.nanoTime();
        client.call("h1", NamesServer.CREATE, new byte[byName ? 1 : 0], LONG_TIMEOUT)
                .join();
        return GROUPS * 1e9 / (System.nanoTime() - startNs);
    }

    private String compareWrites() {
        long[] ids = new long[GROUPS];
        IntStream.range(0, GROUPS)
                .parallel()
                .forEach(number ->
                        ids[number] = tenants.idOf(names.get(number), TIMEOUT).join());
        IntFunction<CompletableFuture<?>> named = number -> tenants.propose(names.get(number), put(), TIMEOUT);
        IntFunction<CompletableFuture<?>> numbered = number -> client.propose(ids[number], put(), TIMEOUT);
        writesPerSecond(named, 4 * SLICE_NS); // opens the sessions, and warms up
        List<Long> byName = new ArrayList<>();
        List<Long> byId = new ArrayList<>();
        for (int pair = 0; pair < PAIRS; pair++) {
            byId.add(writesPerSecond(numbered, SLICE_NS));
            byName.add(writesPerSecond(named, SLICE_NS));
        }
        return "\"writes_by_id_per_s\":" + byId + ",\"writes_by_name_per_s\":" + byName;
    }

    private long writesPerSecond(IntFunction<CompletableFuture<?>> write, long ns) {
        Semaphore window = new Semaphore(OUTSTANDING);
        long startNs = System.nanoTime();
        long writes = 0;
        for (; System.nanoTime() - startNs < ns; writes++) {
            window.acquireUninterruptibly();
            var unused = countFailure(write.apply(random.nextInt(GROUPS))).thenRun(window::release);
        }
        window.acquireUninterruptibly(OUTSTANDING);
        return writes * 1_000_000_000L / (System.nanoTime() - startNs);
    }

    /** The pause is the longest time in which no write to the restored tenant has succeeded. */
    private String restore(Path file) {
        String name = names.get(0);
        for (int command = 0; command < FILL_COMMANDS; command++) {
            tenants.propose(name, Filled.fill(command * 1_000L, 1_000, 1_000), TIMEOUT)
                    .join();
        }
        long bytes = tenants.export(name, file, LONG_TIMEOUT).join().bytes();
        long startNs = System.nanoTime();
        CompletableFuture<Long> endNs = tenants.replace(
                        name, tenants.idOf(name, TIMEOUT).join(), file, LONG_TIMEOUT)
                .thenApply(id -> System.nanoTime());
        AtomicLong succeededNs = new AtomicLong(startNs);
        AtomicLong pauseNs = new AtomicLong();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (long dueNs = startNs; !endNs.isDone() || dueNs - endNs.join() < 1_000_000_000L; dueNs += PACE_NS) {
            LockSupport.parkNanos(dueNs - System.nanoTime());
            calls.add(countFailure(tenants.propose(names.get(1 + random.nextInt(GROUPS - 1)), put(), TIMEOUT)));
            calls.add(tenants.propose(name, put(), TIMEOUT)
                    .thenRun(() -> {
                        long nowNs = System.nanoTime();
                        pauseNs.accumulateAndGet(nowNs - succeededNs.getAndSet(nowNs), Math::max);
                    })
                    .exceptionally(inFlightAtTheSwitch -> null));
        }
        calls.forEach(CompletableFuture::join);
        return "\"restored_mb\":" + bytes / 1_000_000 + ",\"restore_ms\":" + (endNs.join() - startNs) / 1_000_000
                + ",\"pause_ms\":" + pauseNs.get() / 1_000_000;
    }

    private CompletableFuture<?> countFailure(CompletableFuture<?> call) {
        return call.handle((result, failure) -> {
            failed.add(failure == null ? 0 : 1);
            return true;
        });
    }

    private byte[] put() {
        return Filled.put(random.nextInt(100), random);
    }
}
