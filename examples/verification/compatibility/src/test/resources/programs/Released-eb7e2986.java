import static java.nio.charset.StandardCharsets.*;

import io.flotilla.*;
import io.flotilla.FlotillaException.*;
import io.flotilla.rocksdb.*;
import io.flotilla.server.*;
import io.flotilla.shards.*;
import io.flotilla.shards.testkit.*;
import io.flotilla.statemachine.*;
import io.flotilla.transport.*;
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.regex.*;
import java.util.stream.*;

/**
 * Checks the data of release eb7e2986 (0.8.0), on a copy. The last line starts with "right:" or "WRONG:".
 * Arguments: check DIR [PART].
 * Servers a to e listen on 127.0.0.1:27620 to 27624, and their monitors ten ports higher; the data records these addresses. Each PART is a directory in DIR:
 * <pre>
 * crashed    servers a, b and c, copied while they ran, in the middle of a move, with timers, undelivered events, terms and request ids. c has the last of them only in its log
 * backup     of that cluster, before its last commands and its resize
 * restored   a server that was filled from the backup, and has never run
 * planned    c and d, the survivors of four servers, after flotilla recover and before their next start
 * recovered  the same after that start. a has returned with an empty directory; b was removed, and still has its old directory
 * adopted    a server that began without the features, and has adopted them at version 1
 * waiting    three servers with bootstrap = manual that have run, without init
 * </pre>
 */
public class Released {
    static final Duration T = Duration.ofSeconds(120), MONTH = Duration.ofDays(30);
    static final long YEAR_MS = Duration.ofDays(365).toMillis();
    static final byte[] NONE = {};
    static final Consumer<String> QUIET = line -> {};
    static final String LONGEST = "\u00f6".repeat(127) + "n"; // 255 bytes
    static final List<String> KEYS = Stream.concat(Stream.of("\0", "k", "k\u00f6 \u4e16\u754c", LONGEST), IntStream.range(0, 20).mapToObj(i -> "key-" + i)).toList();
    static final Map<String, ClusterServer> servers = new ConcurrentSkipListMap<>();
    static final Map<String, RocksDbStores> stores = new ConcurrentHashMap<>();
    static final Map<String, ShardService> services = new ConcurrentHashMap<>();
    static final Set<String> stalled = ConcurrentHashMap.newKeySet(), seen = ConcurrentHashMap.newKeySet();
    /** "KEY-NUMBER PAYLOAD" by event id, in the order of the first calls of the sink. */
    static final Map<String, String> offered = Collections.synchronizedMap(new LinkedHashMap<>());
    static final BlockingQueue<Runnable> held = new LinkedBlockingQueue<>();
    static volatile boolean holding, refusing;
    static BiFunction<RocksDbStores, String, ShardService> service = (disk, id) -> builder(disk, id).build();
    static int version = 2;
    static Path dir;
    static ClusterClient client;
    static ClusterAdmin admin;
    static Shards shards;
    static TypedShards<Script, String, String> notes;
    static final BiFunction<RocksDbStores, String, ShardService> ADOPTING = (disk, id) -> builder(disk, id).adoptFeaturesAt(1).build();

    static void checkCrashed() throws Exception {
        for (String id : ids("abc")) is("damage on " + id, Set.of(""), StoppedServer.inspect(settings("crashed", id)).replicas().stream().map(Inspection.Replica::problem).collect(Collectors.toSet()));
        open("crashed", "abc");
        hasId("crashed.id");
        is("a second init", false, admin.init(T));
        await("the stored timer", () -> "fired:past failed:throw fired:soon".equals(read("alarm")));
        await("the end of the resize", () -> shards.status(T).join().settled());
        is("groups", 1, shards.status(T).join().groups().size());
        consistent();
        is("the stored result of a rejection", Arrays.asList("rejected", null), Arrays.asList(notes.propose("undone", "id", new Script("note x;throw"), T).join(), read("undone")));
        servesBackup("first second");
        for (String line : Files.readAllLines(dir.resolve("crashed.events"))) is("the event with a known id", line, line.split(" ")[0] + " " + offered.get(line.split(" ")[0]));
    }
    static void checkBackup() throws Exception {
        Backup backup = Backup.verify(dir.resolve("backup"), QUIET);
        is("manifest", List.of("crashed", 3, 2), List.of(backup.deployment(), backup.replicas(), backup.requiredVersion()));
        restore("copy", "ab");
        open("copy", "ab");
        is("a restore keeps the cluster id", false, servers.get("a").clusterId().orElseThrow().toString().equals(Files.readString(dir.resolve("crashed.id"))));
        servesBackup("first");
    }
    static void checkRestored() throws Exception { open("restored", "a"); servesBackup("first"); }
    static void checkPlanned() throws Exception {
        open("planned", "abcd");
        hasId("recovered.id");
        servesBackup("first third");
    }
    static void checkRecovered() throws Exception {
        open("recovered", "acd");
        hasId("recovered.id");
        servesBackup("first third fourth");
        start("recovered", "b");
        Thread.sleep(4000);
        is("the old directory of a lost server is ready", false, servers.get("b").health().ready());
        stop("b");
        delete(dir.resolve("recovered/b"));
        is("the removal is known", true, admin.readmit("b", T));
        start("recovered", "b");
        servers.get("b").ready(T).join();
        hasId("recovered.id");
    }
    static void checkAdopted() throws Exception {
        service = ADOPTING;
        version = 0;
        open("adopted", "a");
        is("commands from before the adoption", List.of("before", 1), List.of(read("old"), services.get("a").applicationVersion()));
        serves("first");
    }
    static void checkWaiting() throws Exception {
        start("waiting", "abc");
        fails(DeadlineExceeded.class, () -> servers.get("a").ready(Duration.ofSeconds(3)).join());
        try (ClusterClient first = client()) { is("init", true, ClusterAdmin.of(first).init(T)); }
        connect();
        is("first command", "one", put("k", "note one"));
    }
    static void hasId(String file) throws IOException { for (ClusterServer server : servers.values()) is("cluster id", Files.readString(dir.resolve(file)), server.clusterId().orElseThrow().toString()); }

    /** Gives each key a note, a timer of a year, an event and a request id. Every key gets one term, and every second key another. */
    static void round(String name) {
        var lasting = TypedShards.of(shards.withRetention(MONTH), CODEC);
        KEYS.stream().map(key -> lasting.propose(key, label(name), script(name, key), T)).toList().forEach(CompletableFuture::join);
    }
    static Script script(String name, String key) { return new Script("note %s;timer %s %d;emit %1$s;index %2$s;index half;%s half".formatted(name, label(name), YEAR_MS, isEven(key) ? "index" : "drop")); }
    static String label(String round) { return round.equals("first") ? LONGEST : round; }
    static boolean isEven(String key) { return KEYS.indexOf(key) % 2 == 0; }
    static void hidden(long rounds) throws Exception {
        long all = rounds * KEYS.size();
        is("timers, terms and request ids", List.of(all, all + KEYS.size() / 2, true), List.of(total(ShardStatus.Hidden::timers), total(ShardStatus.Hidden::terms), total(ShardStatus.Hidden::requestIds) >= all));
        is("undelivered events", true, total(ShardStatus.Hidden::events) >= all);
    }

    /** The cluster has all that these rounds have stored, and goes on: old events are delivered, and old hidden rows move. */
    static void serves(String history) throws Exception {
        List<String> rounds = List.of(history.split(" "));
        await("settled shards", () -> shards.status(T).join().settled());
        hidden(rounds.size());
        shards.resize(shards.status(T).join().groups().size() + 1, T).join();
        for (String round : rounds) {
            for (String key : KEYS) is("the stored result of " + round, history.substring(0, history.indexOf(round)) + round, notes.propose(key, label(round), script(round, key), T).join());
            fails(InvalidRequest.class, () -> notes.propose("k", label(round), new Script("note other"), T).join());
            is("keys with the term of " + round, KEYS.stream().collect(Collectors.toMap(key -> key, key -> history)), find(label(round)));
        }
        is("keys with the other term", KEYS.stream().filter(Released::isEven).collect(Collectors.toSet()), find("half").keySet());
        refusing = false;
        await("the delivery", () -> total(ShardStatus.Hidden::events) == 0);
        for (String key : KEYS) is("events of key number " + KEYS.indexOf(key), rounds, List.copyOf(offered.values()).stream().filter(event -> event.startsWith(KEYS.indexOf(key) + " ")).map(event -> event.split(" ")[1]).toList());
        for (String key : KEYS) is("pending timers", history + " cancel:true".repeat(rounds.size()), put(key, rounds.stream().map(round -> "cancel " + label(round)).collect(Collectors.joining(";"))));
        is("timers that are left", 0L, total(ShardStatus.Hidden::timers));
        consistent();
    }
    static void servesBackup(String history) throws Exception {
        serves(history);
        is("a message to another key, and the version", List.of("from:sender", "version:2"), List.of(read("inbox"), put("versioned", "version")));
        is("the largest event, and a delivered one", List.of(true, false), List.of(offered.containsValue("-1 " + Partition.MAX_EVENT_BYTES), offered.containsValue("-1 delivered")));
    }

    /** Steps with semicolons between them. */
    record Script(String text) implements VersionedCommand {
        public int applicationVersion() { return text.startsWith("version") ? 2 : 0; }
    }
    static final Codec<String> TEXT = Codec.of((value, out) -> Codec.writeBytes(bytes(value), out), in -> text(Codec.readBytes(in)));
    static final GroupCodec<Script, String, String> CODEC = new GroupCodec<>(Codec.of((script, out) -> out.writeUTF(script.text()), in -> new Script(in.readUTF())), TEXT, TEXT);

    /** Keeps a key's notes in one row. So a read shows their order, and any repetition. */
    static class Notes extends TypedPartitionMachine<Script, String, String> {
        final String server;
        Notes(String server) { super(CODEC); this.server = server; }
        @Override protected String apply(Script script, Partition partition) throws Exception {
            while (stalled.contains(server)) Thread.sleep(50);
            for (String step : script.text().split(";")) {
                String[] words = step.split(" ");
                switch (words[0]) {
                    case "note" -> note(words[1], partition);
                    case "pad" -> partition.put(bytes("pad"), new byte[Integer.parseInt(words[1])]);
                    case "timer" -> partition.setTimer(words[1], Duration.ofMillis(Long.parseLong(words[2])));
                    case "cancel" -> note("cancel:" + partition.cancelTimer(words[1]), partition);
                    case "index" -> partition.index(words[1]);
                    case "drop" -> partition.unindex(words[1]);
                    case "unindex" -> note("unindex:" + partition.unindex(words[1]), partition);
                    case "emit" -> partition.emit(bytes(words[1]));
                    case "large" -> partition.emit(new byte[Integer.parseInt(words[1])]);
                    case "version" -> note("version:" + partition.applicationVersion(), partition);
                    case "clock" -> note("" + System.nanoTime(), partition);
                    case "throw" -> throw new ArithmeticException("on purpose");
                    default -> throw new IllegalStateException("on purpose");
                }
            }
            return Objects.requireNonNullElse(query("", partition), "");
        }
        @Override protected String reject(Script script, Exception failure, PartitionReader partition) throws Exception { if (failure instanceof ArithmeticException) return "rejected"; throw failure; }
        @Override protected String query(String query, PartitionReader partition) { return text(partition.get(NONE)); }
        @Override public void onTimer(String name, Partition partition) { note("fired:" + name, partition); partition.emit(bytes("fired:" + name)); if (name.equals("throw")) throw new ArithmeticException("on purpose"); }
        @Override public void onTimerFailure(String name, Exception failure, Partition partition) { note("failed:" + name, partition); }
        void note(String note, Partition partition) { String old = query("", partition); partition.put(NONE, bytes(old == null ? note : old + " " + note)); }
    }
    static final EventSink SINK = batch -> {
        batch.cluster().ifPresent(id -> seen.add("cluster " + id));
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (Event event : batch.events()) offered.putIfAbsent(event.id(), KEYS.indexOf(event.keyText()) + " " + (event.payload().length > 99 ? event.payload().length : text(event.payload())));
        if (refusing) throw new IOException("on purpose");
        for (Event event : batch.events()) if (text(event.payload()).equals("forward")) calls.add(TypedShards.of(batch.shards(), CODEC).propose("inbox", event.id(), new Script("note from:" + event.keyText()), T));
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
    };
    static ShardService.Builder builder(RocksDbStores disk, String id) {
        return ShardService.builder(disk, () -> new Notes(id)).groups(2).sink(SINK).sinkTimeout(T).scheduler(!holds ? ShardScheduler.SYSTEM : new ShardScheduler() {
            public long nowMs() { return SYSTEM.nowMs(); }
            public void schedule(long delayMs, Runnable task) { SYSTEM.schedule(delayMs, () -> { synchronized (held) { if (holding && held.add(task)) return; } task.run(); }); }
        });
    }
    static boolean holds;

    static void start(String cluster, String ids) {
        for (String id : ids(ids)) {
            ServerSettings settings = settings(cluster, id);
            stores.put(id, new RocksDbStores(settings.stateDirectory(), 32 << 20));
            services.put(id, service.apply(stores.get(id), id));
            servers.put(id, ShardServer.builder(settings, services.get(id)).host(config -> config.applicationVersion(version))
                    .meters(meters -> { meters.gauge("flotilla.own.level", "a gauge", () -> 1); meters.counter("flotilla.own.calls", "a counter", () -> 2); }).start());
        }
    }
    /** Runs the tasks of the shards that are due, unless the status is the wanted one. */
    static boolean step(Predicate<ShardStatus> wanted) {
        int due = held.size();
        if (wanted.test(shards.status(T).join())) return true;
        while (due-- > 0) held.remove().run();
        return false;
    }

    static void configure(String cluster, String deployment, String members, String id, String... more) throws IOException {
        Files.writeString(Files.createDirectories(dir.resolve(cluster)).resolve(id + ".properties"), "deployment = %s\nid = %s\ndirectory = %2$s\nlisten = %s\nmonitor.listen = 127.0.0.1:%d\ninitial.members = %s\n%s\n"
                .formatted(deployment, id, address(id), port(id) + 10, members(members), String.join("\n", more)));
    }
    static ServerSettings settings(String cluster, String id) { return ServerSettings.load(dir.resolve(cluster + "/" + id + ".properties"), ""); }
    static void restore(String cluster, String ids) throws IOException { for (String id : ids(ids)) { configure(cluster, cluster, ids, id, "bootstrap = manual"); StoppedServer.restore(settings(cluster, id), dir.resolve("backup"), QUIET); } }
    static void open(String cluster, String ids) { start(cluster, ids); connect(); }
    static ClusterClient client() { return ClusterClient.connect(ClientEnvironment.load(Map.of("FLOTILLA_DEPLOYMENT", servers.get("a").settings().deployment(), "FLOTILLA_SEEDS", address("a"))).name("app").build()); }
    static void connect() { servers.values().forEach(server -> server.ready(T).join()); admin = ClusterAdmin.of(client = client()); notes = TypedShards.of(shards = Shards.of(client), CODEC); }
    static void stop(String ids) { ids(ids).stream().map(id -> CompletableFuture.runAsync(() -> { servers.remove(id).close(); stores.remove(id).close(); }, task -> new Thread(task).start())).toList().forEach(CompletableFuture::join); }
    static void close() { if (client != null) client.close(); stop(String.join("", servers.keySet())); }
    static List<String> ids(String letters) { return letters.chars().mapToObj(Character::toString).toList(); }
    static int port(String id) { return 27620 + id.charAt(0) - 'a'; }
    static String address(String id) { return "127.0.0.1:" + port(id); }
    static String members(String ids) { return ids(ids).stream().map(id -> id + "=" + address(id)).collect(Collectors.joining(", ")); }

    static String put(String key, String script) { return notes.propose(key, new Script(script), T).join(); }
    static String read(String key) { return notes.read(key, "", T).join(); }
    static Map<String, String> find(String term) {
        Map<String, String> found = new HashMap<>();
        byte[] next = null;
        do { MatchPage<String> page = notes.find(term, "", next, 7, T).join(); page.matches().forEach(match -> is("a key on two pages", null, found.put(match.keyText(), match.answer()))); next = page.next(); } while (next != null);
        return found;
    }
    static long total(ToLongFunction<ShardStatus.Hidden> count) throws Exception {
        List<ShardStatus.Hidden> all = new ArrayList<>();
        await("an answer of each group", () -> { all.clear(); shards.status(T).join().groups().forEach(group -> all.add(group.hidden())); return !all.contains(null); });
        return all.stream().mapToLong(count).sum();
    }
    static void consistent() throws Exception {
        for (GroupStatus group : admin.groups(T)) await("the hashes of group " + group.id(), () -> {
            ConsistencyReport report = again(() -> admin.check(group.id(), T));
            is("replicas of group " + group.id() + " that differ", List.of(), report.divergent());
            return report.isConsistent() && report.hashes().size() == servers.size();
        });
    }
    /** The same for a call. */
    static <R> R again(Supplier<R> call) throws Exception {
        for (long end = System.nanoTime() + T.toNanos(); ; Thread.sleep(500)) try { return call.get(); } catch (FlotillaException | CompletionException e) { if (System.nanoTime() > end) throw e; }
    }

    static byte[] bytes(String text) { return text.getBytes(UTF_8); }
    static String text(byte[] bytes) { return bytes == null ? null : new String(bytes, UTF_8); }
    static void copy(Path from, Path to) throws IOException { Files.createDirectories(to); for (Path f : Files.walk(from).skip(1).toList()) Files.copy(f, to.resolve(from.relativize(f))); }
    static void delete(Path root) throws IOException { Files.walk(root).sorted(Comparator.reverseOrder()).forEach(f -> f.toFile().delete()); }
    static void await(String what, Callable<Boolean> done) throws Exception { for (long end = System.nanoTime() + T.toNanos(); !done.call(); Thread.sleep(100)) is(what + " in time", true, System.nanoTime() < end); }
    static void is(String what, Object expected, Object actual) { if (!Objects.equals(expected, actual)) throw new AssertionError(what + ": expected " + expected + ", got " + actual); }
    static void fails(Class<?> type, Runnable call) { try { call.run(); is("failure", type, null); } catch (RuntimeException e) { is("failure", type, type.isInstance(e) || type.isInstance(e.getCause()) ? type : e); } }

    public static void main(String[] args) throws Exception {
        String mode = args[0], verdict = "right: " + mode;
        if (org.slf4j.LoggerFactory.getLogger("ROOT") instanceof ch.qos.logback.classic.Logger root) root.setLevel(ch.qos.logback.classic.Level.toLevel(System.getenv("LOG"), ch.qos.logback.classic.Level.OFF));
        dir = Files.createTempDirectory("released");
        try {
            is("arguments are check DIR [PART]", true, args.length / 2 == 1 && mode.equals("check"));
            copy(Path.of(args[1]), dir);
            for (String part : args.length == 3 ? List.of(args[2]) : List.of("crashed", "backup", "restored", "planned", "recovered", "waiting", "adopted")) {
                mode = "check " + part;
                refusing = true;
                offered.clear();
                switch (part) {
                    case "crashed" -> checkCrashed();
                    case "backup" -> checkBackup();
                    case "restored" -> checkRestored();
                    case "planned" -> checkPlanned();
                    case "recovered" -> checkRecovered();
                    case "waiting" -> checkWaiting();
                    case "adopted" -> checkAdopted();
                    default -> throw new IllegalArgumentException("no such part");
                }
                close();
            }
        } catch (Throwable e) { e.printStackTrace(System.out); verdict = "WRONG: " + mode + ": " + e.toString().replace('\n', ' '); stalled.clear(); close(); }
        delete(dir);
        System.out.println(verdict);
        System.exit(verdict.startsWith("right:") ? 0 : 1);
    }
}
