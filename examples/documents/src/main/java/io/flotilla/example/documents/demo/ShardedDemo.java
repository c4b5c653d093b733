package io.flotilla.example.documents.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.example.documents.ShardedDocuments;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.shards.KeyPage;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/** Grows the sharded store from 2 groups on three servers to 8 on four, and shrinks it to 3, under load. */
public final class ShardedDemo {
    private static final int BATCH = 16;
    private static final int FIRST_DOCUMENTS = 2_000;

    private final Shards documents;
    private final ClusterAdmin admin;
    /** The documents below this number are acknowledged. */
    private volatile int acked;

    private volatile boolean writing = true;

    private ShardedDemo(ClusterClient client) {
        this.documents = Shards.of(client);
        this.admin = ClusterAdmin.of(client);
    }

    /** The argument is an empty directory. Exits with 1 if a write fails or is lost, or the replicas differ. */
    public static void main(String[] args) throws IOException {
        boolean passed;
        try (var servers = new Servers("documents", ShardedDocuments.class, Path.of(args[0]), 3);
                var client = servers.connect()) {
            passed = new ShardedDemo(client).run(servers);
        }
        System.exit(passed ? 0 : 1);
    }

    private boolean run(Servers servers) throws IOException {
        for (String id : Servers.INITIAL) {
            servers.start(id);
        }
        resize(2);
        while (acked < FIRST_DOCUMENTS) {
            writeBatch();
        }
        CompletableFuture<?> writer = CompletableFuture.runAsync(() -> {
            while (writing) {
                writeBatch();
            }
        });
        System.out.println("adding h4");
        servers.start("h4");
        resize(8);
        Hosts.retry(() -> admin.status(Hosts.TIMEOUT).servers().stream()
                .filter(server -> server.id().equals("h4") && server.replicas() > 0)
                .findAny()
                .orElseThrow(() -> new CompletionException("h4 has no replica", null)));
        ShardStatus status = resize(3);
        writing = false;
        writer.join();
        return audit(status);
    }

    private ShardStatus resize(int groups) {
        ShardStatus status =
                documents.resize(groups, Hosts.TIMEOUT.multipliedBy(2)).join();
        System.out.println(status.groups().size() + " groups, " + acked + " documents");
        return status;
    }

    private void writeBatch() {
        int first = acked;
        IntStream.range(first, first + BATCH)
                .mapToObj(number -> documents.propose(nameOf(number), contentOf(number), Hosts.TIMEOUT))
                .toList()
                .forEach(CompletableFuture::join);
        acked = first + BATCH;
    }

    private boolean audit(ShardStatus status) {
        long lost = 0;
        for (int first = 0; first < acked; first += BATCH) {
            lost += IntStream.range(first, first + BATCH)
                    .mapToObj(number -> documents
                            .read(nameOf(number), new byte[0], Hosts.TIMEOUT)
                            .thenApply(found -> Arrays.equals(found, contentOf(number))))
                    .toList()
                    .stream()
                    .filter(same -> !same.join())
                    .count();
        }
        int listed = 0;
        byte[] from = null;
        do {
            KeyPage page =
                    documents.keys(from, Shards.MAX_PAGE_KEYS, Hosts.TIMEOUT).join();
            listed += page.keys().size();
            from = page.next();
        } while (from != null);
        boolean consistent = status.groups().stream()
                .map(group -> admin.check(group.id(), Hosts.TIMEOUT))
                .allMatch(report ->
                        report.divergent().isEmpty() && report.hashes().size() >= 3);
        System.out.printf(
                "{\"groups\":%s,\"acked\":%s,\"listed\":%s,\"lost\":%s,\"consistent\":%s}%n",
                status.groups().size(), acked, listed, lost, consistent);
        return lost == 0 && listed == acked && consistent;
    }

    private static byte[] nameOf(int number) {
        return ("document-" + number).getBytes(UTF_8);
    }

    private static byte[] contentOf(int number) {
        return Integer.toString(number).repeat(1 + number % 500).getBytes(UTF_8);
    }
}
