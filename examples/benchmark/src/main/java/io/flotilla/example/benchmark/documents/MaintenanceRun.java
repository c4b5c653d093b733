package io.flotilla.example.benchmark.documents;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.example.benchmark.MeasuredJvm;
import io.flotilla.example.documents.ShardedDocuments;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.Backup;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Measures the disk space that resizes and backups take, and a cluster with the most shards. */
final class MaintenanceRun {
    private static final Duration TIMEOUT = Duration.ofHours(1);
    private static final int DOCUMENT_BYTES = 100_000;
    private static final int DOCUMENTS_PER_GB = 10_000;
    private static final int SMALL_DOCUMENTS = 8_000;
    private static final int SMALL_BYTES = 100;
    private static final int OUTSTANDING = 50;

    private MaintenanceRun() {}

    /** One server has all groups, as each of three would, and serves all exports. */
    static String space(Path directory) throws IOException, InterruptedException {
        String address = "127.0.0.1:" + Ports.nonEphemeral(1).get(0);
        var settings = ServerSettings.builder(directory.resolve("h1"))
                .deployment("documents")
                .id("h1")
                .listenAddress(address)
                .build();
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20);
                var server = ShardServer.builder(
                                settings,
                                ShardService.builder(stores, ShardedDocuments::new)
                                        .build())
                        .start();
                var client = ClusterClient.connect(
                        "documents", List.of(address), NettyTransport.factory(NettyTransportConfig.loopback()))) {
            server.ready(TIMEOUT).join();
            Shards shards = Shards.of(server.host());
            write(shards, 0, DOCUMENTS_PER_GB, DOCUMENT_BYTES);
            shards.resize(4, TIMEOUT).join();
            TimeUnit.MINUTES.sleep(1);
            long resized = Usage.diskBytes(settings.stateDirectory());
            write(shards, DOCUMENTS_PER_GB, 2 * DOCUMENTS_PER_GB, DOCUMENT_BYTES);
            TimeUnit.SECONDS.sleep(30); // the compactions catch up
            long rest = Usage.diskBytes(settings.directory());
            long peak = rest;
            var backup = CompletableFuture.supplyAsync(
                    () -> ClusterAdmin.of(client).backup(directory.resolve("backup"), TIMEOUT, line -> {}));
            while (!backup.isDone()) {
                peak = Math.max(peak, Usage.diskBytes(settings.directory()));
                TimeUnit.MILLISECONDS.sleep(100);
            }
            return String.format(
                    Locale.ROOT,
                    "\"state_after_resize_mb\":%d,\"backup_mb\":%d,\"extra_during_backup_mb\":%d",
                    resized / 1_000_000,
                    backup.join().bytes() / 1_000_000,
                    (peak - rest) / 1_000_000);
        }
    }

    /** Three servers serve, back up, are killed, and serve again. */
    static String limit(Path directory) throws IOException {
        try (var servers = new Servers("documents", ShardedDocuments.class, directory, 3)
                        .withJvmFlags(MeasuredJvm.flags("-Xmx256m"));
                var client = servers.connect()) {
            startAll(servers);
            Shards shards = Shards.of(client);
            shards.resize(Shards.MAX_GROUPS, TIMEOUT).join();
            write(shards, 0, SMALL_DOCUMENTS, SMALL_BYTES);
            Backup backup = ClusterAdmin.of(client).backup(directory.resolve("backup"), TIMEOUT, line -> {});
            String before = usage(servers);
            servers.close();
            startAll(servers);
            forEach(
                    0,
                    SMALL_DOCUMENTS,
                    number -> shards.read(nameOf(number), new byte[0], TIMEOUT).thenAccept(found -> {
                        if (!Arrays.equals(found, contentOf(number, SMALL_BYTES))) {
                            throw new IllegalStateException("document " + number + " differs after the restart");
                        }
                    }));
            return "\"groups_in_backup\":" + backup.groups().size() + ",\"after_backup\":" + before
                    + ",\"after_restart\":" + usage(servers);
        }
    }

    private static void startAll(Servers servers) throws IOException {
        for (String id : Servers.INITIAL) {
            servers.start(id);
        }
    }

    private static String usage(Servers servers) {
        List<Usage> all =
                Servers.INITIAL.stream().map(id -> new Usage(servers.pid(id))).toList();
        return "{\"resident_mb\":"
                + all.stream().map(each -> each.residentBytes() / 1_000_000).toList() + ",\"descriptors\":"
                + all.stream().map(Usage::descriptors).toList() + "}";
    }

    private static void write(Shards shards, int from, int to, int bytes) {
        forEach(from, to, number -> shards.propose(nameOf(number), contentOf(number, bytes), TIMEOUT));
    }

    private static void forEach(int from, int to, IntFunction<CompletableFuture<?>> call) {
        for (int first = from; first < to; first += OUTSTANDING) {
            IntStream.range(first, Math.min(to, first + OUTSTANDING))
                    .mapToObj(call)
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static byte[] nameOf(int number) {
        return ("document-" + number).getBytes(UTF_8);
    }

    private static byte[] contentOf(int number, int bytes) {
        byte[] content = new byte[bytes];
        new SplittableRandom(number).nextBytes(content);
        return content;
    }
}
