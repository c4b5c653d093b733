package io.flotilla.example.benchmark.documents;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.example.benchmark.MeasuredJvm;
import io.flotilla.example.documents.DocumentsServer;
import io.flotilla.example.documents.ShardedDocuments;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Measures the sharded store at rest against plain groups, and during a resize of 1 GB from 8 to 9 groups. */
final class ShardsRun {
    private static final int DOCUMENTS = 250_000;
    private static final int DOCUMENT_BYTES = 4_000;
    private static final int SMALL_BYTES = 100;
    private static final int OUTSTANDING = 256;
    private static final int LIGHT_LOAD_PER_SECOND = 200;
    private static final Duration WARM_UP = Duration.ofSeconds(10);
    private static final Duration MEASURED = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private record Write(int document, double ms) {}

    private final AtomicInteger failed = new AtomicInteger();

    /** Small writes to four groups, from a client. */
    String atRest(Path directory) throws IOException {
        double plain;
        try (var servers = started(DocumentsServer.class, directory.resolve("plain"));
                var client = servers.connect()) {
            for (long group = 1; group <= DocumentsServer.GROUPS; group++) {
                long id = group;
                Hosts.retry(() -> client.endPosition(id, Hosts.TIMEOUT).join());
            }
            plain = rate(number -> putPlain(client, number));
        }
        try (var servers = started(ShardedDocuments.class, directory.resolve("sharded"));
                var client = servers.connect()) {
            Shards shards = Shards.of(client);
            shards.resize(DocumentsServer.GROUPS, Hosts.TIMEOUT).join();
            double sharded = rate(number -> shards.propose(nameOf(number), random(SMALL_BYTES), TIMEOUT));
            return String.format(
                    Locale.ROOT, "\"plain_per_s\":%.0f,\"sharded_per_s\":%.0f,\"failed\":%s", plain, sharded, failed);
        }
    }

    String resize(Path directory) throws IOException {
        try (var servers = started(ShardedDocuments.class, directory);
                var client = servers.connect()) {
            Shards shards = Shards.of(client);
            shards.resize(8, Hosts.TIMEOUT).join();
            long startNs = System.nanoTime();
            AtomicInteger left = new AtomicInteger(DOCUMENTS);
            closedLoop(
                    number -> shards.propose(nameOf(number), random(DOCUMENT_BYTES), Hosts.TIMEOUT),
                    () -> left.getAndDecrement() > 0);
            double writeMbPerS = DOCUMENTS * (double) DOCUMENT_BYTES * 1e3 / (System.nanoTime() - startNs);
            lightLoad(shards, within(WARM_UP.multipliedBy(3))); // the compactions catch up
            double restMs = percentile(lightLoad(shards, within(MEASURED)), number -> true, 0.99);

            startNs = System.nanoTime();
            CompletableFuture<ShardStatus> resize = shards.resize(9, Duration.ofMinutes(10));
            List<Write> during = lightLoad(shards, () -> !resize.isDone());
            double seconds = (System.nanoTime() - startNs) / 1e9;
            List<ShardStatus.Range> moved = resize.join().groups().get(8).ranges();
            Predicate<Integer> moves = number -> moved.stream().anyMatch(range -> range.contains(nameOf(number)));
            long documents = IntStream.range(0, DOCUMENTS).boxed().filter(moves).count();
            return String.format(
                    Locale.ROOT,
                    "\"write_mb_per_s\":%.1f,\"move_mb_per_s\":%.1f,\"moved_share\":%.4f,\"rest_p99_ms\":%.1f,\"other_p99_ms\":%.1f,\"moving_p99_ms\":%.1f,\"moving_max_ms\":%.1f,\"failed\":%s",
                    writeMbPerS,
                    documents * DOCUMENT_BYTES / 1e6 / seconds,
                    documents / (double) DOCUMENTS,
                    restMs,
                    percentile(during, moves.negate(), 0.99),
                    percentile(during, moves, 0.99),
                    percentile(during, moves, 1),
                    failed);
        }
    }

    private static Servers started(Class<?> main, Path directory) throws IOException {
        Servers servers = new Servers("documents", main, directory, 3).withJvmFlags(MeasuredJvm.flags("-Xmx256m"));
        for (String id : Servers.INITIAL) {
            servers.start(id);
        }
        return servers;
    }

    private static CompletableFuture<?> putPlain(ClusterClient client, int number) {
        byte[] name = nameOf(number);
        byte[] command = ByteBuffer.allocate(name.length + 1 + SMALL_BYTES)
                .put(name)
                .put((byte) '\n')
                .put(random(SMALL_BYTES))
                .array();
        return client.propose(1 + number % DocumentsServer.GROUPS, command, TIMEOUT);
    }

    private double rate(IntFunction<CompletableFuture<?>> write) {
        IntFunction<CompletableFuture<?>> any =
                number -> write.apply(ThreadLocalRandom.current().nextInt(DOCUMENTS));
        closedLoop(any, within(WARM_UP));
        return closedLoop(any, within(MEASURED)) / (double) MEASURED.toSeconds();
    }

    private int closedLoop(IntFunction<CompletableFuture<?>> write, BooleanSupplier goesOn) {
        Semaphore window = new Semaphore(OUTSTANDING);
        int count = 0;
        while (goesOn.getAsBoolean()) {
            window.acquireUninterruptibly();
            var unused = write.apply(count++).whenComplete((result, failure) -> {
                failed.addAndGet(failure == null ? 0 : 1);
                window.release();
            });
        }
        window.acquireUninterruptibly(OUTSTANDING);
        return count;
    }

    /** An open loop. */
    private List<Write> lightLoad(Shards shards, BooleanSupplier goesOn) {
        List<CompletableFuture<Write>> writes = new ArrayList<>();
        for (long dueNs = System.nanoTime(); goesOn.getAsBoolean(); dueNs += 1_000_000_000 / LIGHT_LOAD_PER_SECOND) {
            LockSupport.parkNanos(dueNs - System.nanoTime());
            int number = ThreadLocalRandom.current().nextInt(DOCUMENTS);
            long startNs = System.nanoTime();
            writes.add(shards.propose(nameOf(number), random(DOCUMENT_BYTES), TIMEOUT)
                    .handle((result, failure) -> {
                        failed.addAndGet(failure == null ? 0 : 1);
                        return new Write(number, (System.nanoTime() - startNs) / 1e6);
                    }));
        }
        return writes.stream().map(CompletableFuture::join).toList();
    }

    private static double percentile(List<Write> writes, Predicate<Integer> documents, double share) {
        double[] sorted = writes.stream()
                .filter(write -> documents.test(write.document))
                .mapToDouble(Write::ms)
                .sorted()
                .toArray();
        return sorted[(int) Math.ceil(share * sorted.length) - 1];
    }

    private static BooleanSupplier within(Duration time) {
        long endNs = System.nanoTime() + time.toNanos();
        return () -> System.nanoTime() - endNs < 0;
    }

    private static byte[] nameOf(int number) {
        return ("document-" + number).getBytes(UTF_8);
    }

    private static byte[] random(int bytes) {
        byte[] content = new byte[bytes];
        ThreadLocalRandom.current().nextBytes(content);
        return content;
    }
}
