package io.flotilla.example.tenants.demo;

import static io.flotilla.example.infrastructure.Hosts.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.NamedGroups;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.example.tenants.TenantServer;
import io.flotilla.server.ClusterAdmin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Adds notes for 200 tenants during a kill, a drop and a restore, and then reads all notes. */
public final class TenantsDemo {
    private static final List<String> NAMES =
            IntStream.range(0, 200).mapToObj(number -> "tenant-" + number).toList();
    private static final String DROPPED = "tenant-0";
    private static final String RESTORED = "tenant-1";
    private static final String COPY = "copy";

    private final Servers servers;
    private final NamedGroups tenants;
    private final ClusterAdmin admin;
    /** The notes that each tenant must have. */
    private final Map<String, List<String>> expected = new ConcurrentHashMap<>();

    private final AtomicLong lastNote = new AtomicLong();
    private final AtomicLong acked = new AtomicLong();
    /** A permit for each round of the load, in which each of its tenants gets a note. */
    private final Semaphore rounds = new Semaphore(0);

    private volatile boolean writing = true;

    private TenantsDemo(Servers servers, ClusterClient client) {
        this.servers = servers;
        this.tenants = NamedGroups.of(client);
        this.admin = ClusterAdmin.of(client);
    }

    /** The argument is an empty directory. Exits with 1 if a call fails, or a tenant has the wrong notes. */
    public static void main(String[] args) throws IOException {
        Path directory = Path.of(args[0]);
        boolean passed;
        try (var servers = new Servers("tenants", TenantServer.class, directory, Servers.INITIAL.size());
                var client = servers.connect()) {
            passed = new TenantsDemo(servers, client).run(directory.resolve("tenant.snapshot"));
        }
        System.exit(passed ? 0 : 1);
    }

    private boolean run(Path file) throws IOException {
        for (String id : Servers.INITIAL) {
            servers.start(id);
        }
        awaitHealthy();
        forAll(NAMES, name -> tenants.create(name, TIMEOUT));
        forAll(NAMES, this::addNote);
        CompletableFuture<?> load = CompletableFuture.runAsync(this::write);
        awaitRounds(load);

        System.out.println("killing h1");
        servers.kill("h1");
        awaitRounds(load);

        System.out.println("dropping " + DROPPED + ", and using its name again");
        tenants.destroy(DROPPED, TIMEOUT).join();
        expected.remove(DROPPED);
        servers.start("h1");
        awaitHealthy();
        tenants.create(DROPPED, TIMEOUT).join();
        addNote(DROPPED).join();

        System.out.println("restoring " + RESTORED + ", and copying it");
        restore(file);
        awaitRounds(load);
        writing = false;
        load.join();
        return audit();
    }

    private void restore(Path file) {
        tenants.export(RESTORED, file, TIMEOUT).join();
        List<String> exported = List.copyOf(notesOf(RESTORED));
        addNote(RESTORED).join(); // the restore discards this note

        tenants.replace(RESTORED, tenants.idOf(RESTORED, TIMEOUT).join(), file, TIMEOUT)
                .join();
        tenants.restore(COPY, file, TIMEOUT).join();
        for (String name : List.of(RESTORED, COPY)) {
            expected.put(name, new CopyOnWriteArrayList<>(exported));
            addNote(name).join();
        }
    }

    private void write() {
        List<String> others = NAMES.stream()
                .filter(name -> !name.equals(DROPPED) && !name.equals(RESTORED))
                .toList();
        while (writing) {
            forAll(others, this::addNote);
            rounds.release();
        }
    }

    private CompletableFuture<?> addNote(String name) {
        String note = "note " + lastNote.incrementAndGet();
        return tenants.propose(name, note.getBytes(UTF_8), TIMEOUT).thenRun(() -> {
            notesOf(name).add(note);
            acked.incrementAndGet();
        });
    }

    private List<String> notesOf(String name) {
        return expected.computeIfAbsent(name, unused -> new CopyOnWriteArrayList<>());
    }

    private static void forAll(List<String> names, Function<String, CompletableFuture<?>> call) {
        names.stream().map(call).toList().forEach(CompletableFuture::join);
    }

    private void awaitRounds(CompletableFuture<?> load) {
        rounds.drainPermits();
        Hosts.retry(() -> require(rounds.tryAcquire(3) || load.isDone(), "the load makes progress"));
        var unused = load.getNow(null); // throws if a write has failed
    }

    private void awaitHealthy() {
        Hosts.retry(() -> {
            var status = admin.status(TIMEOUT);
            return require(
                    status.isHealthy() && status.servers().size() == Servers.INITIAL.size(), "the cluster is healthy");
        });
    }

    private static boolean require(boolean condition, String what) {
        if (!condition) {
            throw new CompletionException("timed out waiting until " + what, null);
        }
        return true;
    }

    private boolean audit() {
        List<NamedGroups.Entry> listed =
                tenants.list("", "", NamedGroups.MAX_PAGE, TIMEOUT).join();
        long wrong = expected.keySet().stream()
                .filter(name -> !hasExpectedNotes(name))
                .count();
        System.out.printf("{\"tenants\":%s,\"acked\":%s,\"wrong_tenants\":%s}%n", listed.size(), acked, wrong);
        return wrong == 0 && listed.size() == expected.size();
    }

    private boolean hasExpectedNotes(String name) {
        byte[] found = Objects.requireNonNull(
                tenants.query(name, "note".getBytes(UTF_8), TIMEOUT).join());
        return new String(found, UTF_8)
                .equals(notesOf(name).stream().collect(Collectors.joining("\",\"", "[\"", "\"]")));
    }
}
