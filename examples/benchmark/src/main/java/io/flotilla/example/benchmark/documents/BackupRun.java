package io.flotilla.example.benchmark.documents;

import io.flotilla.ClusterClient;
import io.flotilla.cli.Flotilla;
import io.flotilla.example.benchmark.MeasuredJvm;
import io.flotilla.example.documents.DocumentsClient;
import io.flotilla.example.documents.DocumentsServer;
import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.Backup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.agrona.IoUtil;

/** Backs up 2 GB of documents with the tool, which has a heap of 128 MB, while a client writes. */
final class BackupRun {
    private static final int DOCUMENTS = 8_000;
    private static final int DOCUMENT_BYTES = 250_000;
    private static final int OUTSTANDING = 16;

    private BackupRun() {}

    static String measure(Path directory) throws IOException {
        try (var servers = new Servers("documents", DocumentsServer.class, directory, 3)
                        .withJvmFlags(MeasuredJvm.flags("-Xmx256m"));
                var client = servers.connect()) {
            for (String id : Servers.INITIAL) {
                servers.start(id);
            }
            fill(client);
            Path target = directory.resolve("backup");
            long startNs = System.nanoTime();
            Process tool = ChildJvm.of(Flotilla.class, "-Xmx128m", "-XX:+ExitOnOutOfMemoryError")
                    .with("backup", target, "--settings=" + directory.resolve("h1.conf"))
                    .logTo(directory.resolve("tool.log"))
                    .start();
            String load = writeDuring(tool, new DocumentsClient(client, Duration.ofSeconds(10)));
            double seconds = (System.nanoTime() - startNs) / 1e9;
            long bytes = Backup.verify(target, line -> {}).bytes();
            IoUtil.delete(target.toFile(), true);
            return String.format(Locale.ROOT, "\"backup_mb\":%d,\"seconds\":%.1f,%s", bytes / 1_000_000, seconds, load);
        }
    }

    /** The documents are random, so RocksDB cannot compress them. */
    private static void fill(ClusterClient client) {
        SplittableRandom random = new SplittableRandom(1);
        List<CompletableFuture<?>> window = new ArrayList<>();
        for (long group = 1; group <= DocumentsServer.GROUPS; group++) {
            long id = group;
            Hosts.retry(() -> client.endPosition(id, Hosts.TIMEOUT).join());
        }
        for (int i = 0; i < DOCUMENTS; i++) {
            String name = String.format(Locale.ROOT, "large-%05d", i);
            byte[] command = new byte[DOCUMENT_BYTES];
            random.nextBytes(command);
            ByteBuffer.wrap(command).put((name + "\n").getBytes(StandardCharsets.UTF_8));
            window.add(client.propose(DocumentsClient.groupOf(name), command, Hosts.TIMEOUT));
            if (window.size() == OUTSTANDING) {
                window.remove(0).join();
            }
        }
        window.forEach(CompletableFuture::join);
    }

    private static String writeDuring(Process tool, DocumentsClient documents) {
        long writes = 0;
        long failed = 0;
        long slowestNs = 0;
        while (tool.isAlive()) {
            long startNs = System.nanoTime();
            List<CompletableFuture<?>> round = new ArrayList<>();
            for (int i = 0; i < OUTSTANDING; i++) {
                round.add(documents.put("small-" + writes++, "x".repeat(100)));
            }
            for (CompletableFuture<?> write : round) {
                try {
                    write.join();
                } catch (CompletionException e) {
                    failed++;
                }
            }
            slowestNs = Math.max(slowestNs, System.nanoTime() - startNs);
        }
        return "\"writes\":" + writes + ",\"failed\":" + failed + ",\"slowest_ms\":"
                + TimeUnit.NANOSECONDS.toMillis(slowestNs);
    }
}
