package io.flotilla.example.documents.demo;

import io.flotilla.example.infrastructure.Hosts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Writes documents while the leader is killed and a fourth host joins, and then reads each of them on each host. */
public final class DocumentsDemo {
    private static final List<String> INITIAL = List.of("h1", "h2", "h3");
    private static final int WRITES_PER_STEP = 200;

    private final Hosts hosts;
    /** The documents below this number are acknowledged. */
    private final AtomicInteger acked = new AtomicInteger();

    private volatile boolean writing = true;

    private DocumentsDemo(Hosts hosts) {
        this.hosts = hosts;
    }

    /** The argument is an empty directory. Exits with 1 if a write is lost or the replicas differ. */
    public static void main(String[] args) throws IOException {
        boolean passed;
        try (var hosts = new Hosts(DocumentsServer.class, Path.of(args[0]))) {
            passed = new DocumentsDemo(hosts).run();
        }
        System.exit(passed ? 0 : 1);
    }

    private boolean run() throws IOException {
        hosts.start(INITIAL);
        Hosts.retry(() -> hosts.get("h1").call("create", String.join(" ", INITIAL)));
        CompletableFuture<?> writer = CompletableFuture.runAsync(this::write);
        awaitWrites();
        await(
                "the logs are compacted, so that a new host needs a snapshot",
                () -> INITIAL.stream()
                        .allMatch(id -> Long.parseLong(hosts.get(id).call("first-index")) > 1));

        await("a leader is known", () -> !hosts.get("h1").call("leader").isEmpty());
        String leader = hosts.get("h1").call("leader");
        System.out.println("killing the leader, " + leader);
        hosts.remove(leader).kill();
        awaitWrites();

        System.out.println("adding h4");
        List<String> survivors = hosts.ids();
        hosts.start(List.of("h4"));
        Hosts.retry(() -> hosts.get(survivors.get(0)).call("add", "h4"));
        System.out.println("restarting " + leader);
        hosts.start(List.of(leader));
        awaitWrites();
        writing = false;
        writer.join();
        return audit();
    }

    /** A put can be repeated, so each is retried until it is acknowledged. */
    private void write() {
        while (writing) {
            int number = acked.get();
            Hosts.retry(() -> hosts.any().call("put", "document-" + number, contentOf(number)));
            acked.incrementAndGet();
        }
    }

    /** Two documents have 5 MB. */
    private static String contentOf(int number) {
        if (number == 100 || number == 300) {
            return Integer.toString(number).repeat(1_700_000);
        }
        return Integer.toString(number).repeat(1 + number % 500);
    }

    private void awaitWrites() {
        int wanted = acked.get() + WRITES_PER_STEP;
        await("writes succeed", () -> acked.get() >= wanted);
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
                .filter(number -> !hosts.ids().stream()
                        .map(id -> Hosts.retry(() -> hosts.get(id).call("get", "document-" + number)))
                        .allMatch(contentOf(number)::equals))
                .count();
        boolean consistent = Boolean.parseBoolean(Hosts.retry(() -> hosts.any().call("check")));
        System.out.printf(
                "{\"hosts\":%s,\"acked\":%s,\"lost\":%s,\"consistent\":%s}%n",
                hosts.ids().size(), acked, lost, consistent);
        return lost == 0 && consistent;
    }
}
