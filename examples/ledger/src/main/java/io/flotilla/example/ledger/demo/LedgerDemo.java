package io.flotilla.example.ledger.demo;

import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.ledger.Book;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** The scenario of {@code examples/ledger.sh}. */
public final class LedgerDemo implements AutoCloseable {
    private static final int BOOKS = 200;
    private static final int REPLICAS = 3;
    /** The number of books that each round creates, moves and destroys. */
    private static final int CHURN = 10;

    /** Each phase lasts at least this long, and until {@link #TRANSFERS_PER_PHASE} more transfers are acknowledged. */
    private static final Duration PHASE = Duration.ofSeconds(3);

    private static final int TRANSFERS_PER_PHASE = 500;
    private static final long POLL_NS = 200_000_000;

    private final long startNs = System.nanoTime();
    private final Audit audit = new Audit();
    private final ExecutorService operators = Executors.newFixedThreadPool(32);
    /** The hosts that each book should be on. Used for checks, never for routing. */
    private final Map<Long, List<String>> placement = new ConcurrentSkipListMap<>();

    private final Hosts hosts;
    private final Clients clients;
    private long nextBook = 1;

    private LedgerDemo(Path directory) throws IOException {
        hosts = new Hosts(LedgerServer.class, directory);
        clients = new Clients(hosts, audit);
    }

    /** The only argument is a new directory for data and logs. Exits with status 1 if the run or its audit fails. */
    public static void main(String[] args) throws IOException, InterruptedException {
        if (args.length != 1 || Files.exists(Path.of(args[0]))) {
            System.err.println("usage: LedgerDemo DIRECTORY (which must not exist yet)");
            System.exit(2);
        }
        System.out.println("data and logs: " + args[0]);
        Audit.Report report;
        try (var demo = new LedgerDemo(Path.of(args[0]))) {
            report = demo.run();
        }
        System.out.println(report.toJson());
        System.exit(report.passed() ? 0 : 1);
    }

    private Audit.Report run() throws IOException, InterruptedException {
        hosts.start(Hosts.IDS);
        create(BOOKS);
        clients.start();
        endPhase("created " + BOOKS + " books");
        churn();

        hosts.remove("h2").kill();
        endPhase("killed h2");
        churn();
        hosts.start(List.of("h2"));
        endPhase("restarted h2");

        String left = hosts.get("h4").call("drain");
        if (!left.equals("0")) {
            throw new IllegalStateException("h4 still leads " + left + " books after its drain");
        }
        endPhase("drained h4");
        hosts.remove("h4").stop();
        hosts.start(List.of("h4"));
        churn();
        int share = BOOKS / Hosts.IDS.size();
        await(
                "balanced leaders",
                () -> leaderships().values().stream().allMatch(count -> Math.abs(count - share) <= share / 10));
        endPhase("restarted h4 and balanced the leaders");

        closeAndAudit(List.copyOf(placement.keySet()));
        hosts.ids().forEach(this::awaitPlacement);
        print("audited every account through every host");
        return audit.report();
    }

    private void create(int count) {
        List<Long> books = LongStream.range(nextBook, nextBook + count).boxed().toList();
        nextBook += count;
        inParallel(books, book -> {
            List<String> members = chooseHosts(book);
            hosts.get(members.get(0)).call("create", book, String.join(" ", members));
            clients.add(book);
        });
    }

    private void churn() {
        List<Long> books = new ArrayList<>(placement.keySet());
        Collections.shuffle(books);
        create(CHURN);
        inParallel(books.subList(0, CHURN), book -> {
            String members = String.join(" ", chooseHosts(book));
            Hosts.retry(() -> hosts.any().call("move", book, members));
        });
        List<Long> closed = books.subList(CHURN, 2 * CHURN);
        closeAndAudit(closed);
        inParallel(closed, book -> Hosts.retry(() -> hosts.any().call("destroy", book)));
        closed.forEach(placement::remove);
        endPhase("created, moved and destroyed " + CHURN + " books each");
    }

    /** Chooses running hosts for a book, at least one of them new. */
    private List<String> chooseHosts(long book) {
        List<String> ids = new ArrayList<>(hosts.ids());
        List<String> members;
        do {
            Collections.shuffle(ids);
            members = List.copyOf(ids.subList(0, REPLICAS));
        } while (placement.getOrDefault(book, List.of()).containsAll(members));
        placement.put(book, members);
        return members;
    }

    /** A host with a replica reads it locally, so reading through every host checks every running replica. */
    private void closeAndAudit(List<Long> books) {
        clients.remove(books);
        await("transfers in flight", () -> !clients.hasTransfersIn(books));
        inParallel(books, book -> {
            for (String id : hosts.ids()) {
                IntStream.range(0, Book.ACCOUNTS).forEach(account -> {
                    String answer = Hosts.retry(() -> hosts.get(id).call("statement", book, account));
                    audit.check(book, account, LedgerServer.parseStatement(answer));
                });
            }
        });
    }

    /** Checks that a host keeps no replica of a book that was moved away or destroyed. */
    private void awaitPlacement(String id) {
        String expected = placement.entrySet().stream()
                .filter(book -> book.getValue().contains(id))
                .map(Map.Entry::getKey)
                .toList()
                .toString();
        await(
                id + " to hold exactly the books " + expected,
                () -> hosts.get(id).call("books").equals(expected));
    }

    private void endPhase(String event) {
        long beganNs = System.nanoTime();
        long target = audit.report().acked() + TRANSFERS_PER_PHASE;
        await(
                target + " acknowledged transfers",
                () -> audit.report().acked() >= target && System.nanoTime() - beganNs >= PHASE.toNanos());
        print(event);
    }

    private void print(String event) {
        long seconds = Duration.ofNanos(System.nanoTime() - startNs).toSeconds();
        System.out.printf(
                "%3d s  %-43s %6d acked, leaders %s%n",
                seconds, event, audit.report().acked(), leaderships());
    }

    private Map<String, Integer> leaderships() {
        Map<String, Integer> counts = new TreeMap<>();
        hosts.ids().forEach(id -> counts.put(id, Integer.valueOf(hosts.get(id).call("leaderships"))));
        return counts;
    }

    private void inParallel(List<Long> books, LongConsumer action) {
        books.stream()
                .map(book -> CompletableFuture.runAsync(() -> action.accept(book), operators))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private void await(String goal, BooleanSupplier condition) {
        long beganNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            clients.requireHealthy();
            if (System.nanoTime() - beganNs > Hosts.TIMEOUT.toNanos()) {
                throw new IllegalStateException("timed out waiting for " + goal + "; see the hosts' logs");
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    @Override
    public void close() {
        clients.close();
        operators.shutdownNow();
        hosts.close();
    }
}
