package io.flotilla.example.documents.demo;

import io.flotilla.ClusterClient;
import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.example.documents.DocumentsClient;
import io.flotilla.example.documents.DocumentsServer;
import io.flotilla.example.documents.SharedDocumentsServer;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ClusterStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Writes documents while a leader is killed and a fourth server joins, reads them all, and compares the replicas. */
public final class DocumentsDemo {
    private static final int WRITES_PER_STEP = 200;

    private final Servers servers;
    private final ClusterClient client;
    private final DocumentsClient documents;
    private final ClusterAdmin admin;
    /** The documents below this number are acknowledged. */
    private final AtomicInteger acked = new AtomicInteger();

    private volatile boolean writing = true;

    private DocumentsDemo(Servers servers, ClusterClient client) {
        this.servers = servers;
        this.client = client;
        this.documents = new DocumentsClient(client, Hosts.TIMEOUT);
        this.admin = ClusterAdmin.of(client);
    }

    /** The argument is an empty directory. Exits with 1 if a write is lost or the replicas differ. */
    public static void main(String[] args) throws IOException {
        boolean passed;
        try (var servers = new Servers(
                        "documents",
                        args.length > 1 ? SharedDocumentsServer.class : DocumentsServer.class,
                        Path.of(args[0]),
                        Servers.ALL.size());
                var client = servers.connect()) {
            passed = new DocumentsDemo(servers, client).run();
        }
        System.exit(passed ? 0 : 1);
    }

    private boolean run() throws IOException {
        for (String id : Servers.INITIAL) {
            servers.start(id);
        }
        awaitReady(Servers.INITIAL.size());
        CompletableFuture<?> writer = CompletableFuture.runAsync(this::write);
        awaitWrites(writer);
        long group = DocumentsClient.groupOf(nameOf(100));
        await("the log is compacted, so that a new server needs a snapshot", () -> isCompacted(group));

        String leader = Hosts.retry(() -> admin.group(group, Hosts.TIMEOUT)
                .map(status -> status.leader())
                .filter(id -> !id.isEmpty())
                .orElseThrow(() -> new CompletionException("group " + group + " has no leader", null)));
        System.out.println("killing the leader, " + leader);
        servers.kill(leader);
        awaitWrites(writer);

        System.out.println("adding h4");
        servers.start("h4");
        awaitWrites(writer);
        System.out.println("restarting " + leader);
        servers.start(leader);
        awaitReady(Servers.ALL.size());
        awaitWrites(writer);
        writing = false;
        writer.join();
        return audit();
    }

    /** The client finds the leaders and retries, so no put fails. */
    private void write() {
        while (writing) {
            documents.put(nameOf(acked.get()), contentOf(acked.get())).join();
            acked.incrementAndGet();
        }
    }

    private static String nameOf(int number) {
        return "document-" + number;
    }

    /** Two documents have 5 MB. */
    private static String contentOf(int number) {
        if (number == 100 || number == 300) {
            return Integer.toString(number).repeat(1_700_000);
        }
        return Integer.toString(number).repeat(1 + number % 500);
    }

    private boolean isCompacted(long group) {
        CompletableFuture<Boolean> compacted = new CompletableFuture<>();
        client.subscribe(group, LogPosition.START).subscribe(new Flow.Subscriber<LogEntry>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                var unused = compacted.thenRun(subscription::cancel);
                subscription.request(1);
            }

            @Override
            public void onNext(LogEntry entry) {
                compacted.complete(false);
            }

            @Override
            public void onError(Throwable failure) {
                compacted.complete(failure instanceof FlotillaException.LogCompacted);
            }

            @Override
            public void onComplete() {
                compacted.complete(false);
            }
        });
        return compacted.join();
    }

    private void awaitReady(int count) {
        await(count + " servers have a replica of each group", () -> {
            ClusterStatus status = admin.status(Hosts.TIMEOUT);
            return status.isHealthy() && status.servers().size() == count && status.replicas() == count;
        });
    }

    private void awaitWrites(CompletableFuture<?> writer) {
        int wanted = acked.get() + WRITES_PER_STEP;
        await("writes succeed", () -> acked.get() >= wanted || writer.isDone());
        var unused = writer.getNow(null); // throws if a put has failed
    }

    private static void await(String what, BooleanSupplier condition) {
        Hosts.retry(() -> {
            if (!condition.getAsBoolean()) {
                throw new CompletionException("timed out waiting until " + what, null);
            }
            return true;
        });
    }

    private boolean audit() {
        long lost = IntStream.range(0, acked.get())
                .parallel()
                .filter(number -> !documents.get(nameOf(number)).join().equals(Optional.of(contentOf(number))))
                .count();
        List<ConsistencyReport> reports = LongStream.rangeClosed(1, DocumentsServer.GROUPS)
                .mapToObj(group -> admin.check(group, Hosts.TIMEOUT))
                .toList();
        int hosts = reports.stream()
                .mapToInt(report -> report.hashes().size())
                .min()
                .orElse(0);
        boolean consistent = reports.stream().allMatch(ConsistencyReport::isConsistent);
        System.out.printf(
                "{\"hosts\":%s,\"acked\":%s,\"lost\":%s,\"consistent\":%s}%n", hosts, acked, lost, consistent);
        return lost == 0 && consistent && hosts == Servers.ALL.size();
    }
}
