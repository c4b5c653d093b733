import static java.nio.charset.StandardCharsets.*;

import io.flotilla.*;
import io.flotilla.FlotillaException.*;
import io.flotilla.client.*;
import io.flotilla.config.*;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.rocksdb.*;
import io.flotilla.server.*;
import io.flotilla.shards.*;
import io.flotilla.statemachine.*;
import io.flotilla.transport.*;
import java.io.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.regex.*;
import java.util.stream.*;

/**
 * Checks the data of release a7d10047 (0.7.0), on a copy. The last line starts with "right:" or "WRONG:".
 * Arguments: check DIR [PART].
 * Servers and hosts a to e listen on 127.0.0.1:24620 to 24624; the data records these addresses. Each PART is a directory in DIR:
 * <pre>
 * crashed   servers a, b and c, copied while they ran, in the middle of a move. d was removed, c has joined, and version 2 is required
 * backup    of that cluster, before its last commands and its last resize
 * restored  a server that was filled from the backup, and has never run
 * resized   three servers that were restored, resized and closed. c has deleted a replica, and awaits its successor
 * sole      a sole initial member that may bootstrap
 * hosts     bare hosts with a damaged replica, a directory of another owner, a lost disk, and an unfinished rebuild
 * </pre>
 */
public class Released {
    static final long PLAIN = 1, DESTROYED = 2, CREATED = 3, FRESH = 4; // on servers, beside the shards
    static final long DAMAGED = 1, FOREIGN = 2, LOST = 3, REBUILT = 4; // on bare hosts
    static final Duration T = Duration.ofSeconds(120);
    static final byte[] NONE = {};
    static final Consumer<String> QUIET = line -> {};
    static final List<String> KEYS = Stream.concat(Stream.of("\0", "k", "k\u00f6 \u4e16\u754c", "k".repeat(255)), IntStream.range(0, 28).mapToObj(i -> "key-" + i)).toList();
    static final Map<String, ClusterServer> servers = new ConcurrentSkipListMap<>();
    static final Map<String, NodeHost> hosts = new ConcurrentSkipListMap<>();
    static final Map<String, RocksDbStores> stores = new ConcurrentHashMap<>();
    static final Set<String> stalled = ConcurrentHashMap.newKeySet(), seen = ConcurrentHashMap.newKeySet();
    static final BlockingQueue<Runnable> held = new LinkedBlockingQueue<>();
    static volatile boolean holding, faulty;
    static Path dir;
    static ClusterClient client;
    static ClusterAdmin admin;
    static Shards shards;
    /** Some partitions are larger than one step of a move. */
    static String third(String key) { return "third".repeat(KEYS.indexOf(key) % 4 == 0 ? 54_000 : 1); }

    static void checkCrashed() throws Exception {
        for (String id : ids("abc")) try (StoppedHost stopped = StoppedServer.open(settings("crashed", id))) { for (RepairPlan plan : stopped.plans()) stopped.verify(plan.groupId()); }
        holding = true;
        open("crashed", "abc");
        List<String> late = Files.readAllLines(dir.resolve("last.keys"));
        UnaryOperator<String> history = key -> "first@0 second@2 " + brief(third(key)) + "@2" + (late.contains(key) ? " last " + KEYS.indexOf(key) + "@2" : "");
        ShardStatus status = shards.status(T).join();
        is("the unfinished resize", List.of(1, false), List.of(status.wanted(), status.settled()));
        consistent();
        release();
        is("commands", "first@0 third@2 last@2", read(client, PLAIN));
        for (String name : List.of("first", "third", "last")) { // duplicates; results are cached in memory only
            Throwable failure = client.propose(SessionCommand.fromBytes(Files.readAllBytes(dir.resolve(name + ".command"))), T).handle((result, e) -> e).join();
            if (!(failure instanceof ResultUnavailable)) is("duplicate", null, failure);
        }
        serves(1, history, "first@0 third@2 last@2");
        // Of two servers with empty directories, the removed one stays out.
        start("crashed", "de");
        servers.get("e").ready(T).join();
        Thread.sleep(3000);
        is("members and their zones", "[a za, b zb, c zc, e ze]", admin.status(T).servers().stream().filter(server -> !server.leaving()).map(server -> server.id() + " " + server.zone()).sorted().toList().toString());
        is("the removed server is ready", false, servers.get("d").health().ready());
    }
    static void checkBackup() throws Exception {
        Backup backup = Backup.verify(dir.resolve("backup"), QUIET);
        is("manifest", List.of("crashed", 3, 2, List.of(DESTROYED), 6), List.of(backup.deployment(), backup.replicas(), backup.requiredVersion(), backup.destroyedGroups(), backup.groups().size()));
        restore("copy", "ab");
        open("copy", "ab");
        serves(2, key -> "first@0 second@2", "first@0");
    }
    static void checkRestored() throws Exception { open("restored", "a"); serves(2, key -> "first@0 second@2", "first@0"); }
    static void checkResized() throws Exception {
        start("resized", "c");
        await("the start of the replicas", () -> host("c").info().groups().size() == host("c").groups().recorded().size());
        Thread.sleep(2000);
        is("a deleted replica is missed", false, host("c").health().missingReplicas().isEmpty());
        open("resized", "ab");
        serves(3, key -> "first@0 second@2 fourth@2", "first@0");
    }
    static void checkSole() throws Exception { open("sole", "a"); is("first command", "one@0", put(PLAIN, "one")); }

    /** The cluster has its data and its rules, and goes on: revisions rise, and old rows move. */
    static void serves(int groups, UnaryOperator<String> history, String plain) throws Exception {
        settled(groups);
        expectAll(history);
        is("plain groups", List.of(PLAIN, CREATED), plainGroups());
        is("their commands", List.of(plain, "one@2"), Arrays.asList(read(client, PLAIN), read(client, CREATED)));
        fails(GroupDestroyed.class, () -> servers.get("a").createGroup(DESTROYED, T).join());
        servers.get("a").createGroup(FRESH, T).join();
        is("version of a new group", "one@2", put(FRESH, "one"));
        putAll("new");
        shards.resize(groups + 1, T).join();
        putAll("moved");
        expectAll(key -> history.apply(key) + " new@2 moved@2");
        consistent();
    }
    static void checkHosts() throws Exception {
        openHost("c");
        is("a lost replica is missed while no peer runs", false, host("c").health().missingReplicas().isEmpty());
        is("replicas that do not start", Set.of(FOREIGN), openHost("b"));
        await("the mark of damage", () -> host("b").info().state().damagedReplicas() == 1);
        is("replicas that do not start", List.of(Set.of(), Set.of()), List.of(openHost("a"), openHost("d", address("e"))));
        await("the rebuild", () -> !host("d").groups().recorded().isEmpty() && host("d").health().ready());
        host("a").addMember(LOST, "c", "", T).join();
        await("the replacement of the lost replica", () -> host("c").health().ready());
        is("commands", "one@0 one@0 one@0", read(host("b"), DAMAGED) + " " + read(host("c"), LOST) + " " + read(host("d"), REBUILT));
        host("b").snapshot(DAMAGED, T).join();
        await("the end of the mark", () -> host("b").info().state().damagedReplicas() == 0);
    }
    static Set<Long> openHost(String id) { return openHost(id, address(id)); }
    static Set<Long> openHost(String id, String address) {
        Path home = dir.resolve("hosts/" + id);
        stores.put(id, new RocksDbStores(home.resolve("state"), 16 << 20));
        hosts.put(id, NodeHost.open(NodeHostConfig.builder("hosts", id, home, LmdbLogDb.factory(), NettyTransport.factory(NettyTransportConfig.loopback())).listenAddress(address)
                .addresses(book(id.equals("d") ? "" : "abc")).stateDirectory(home.resolve("state")).resolver(group -> {
                    if (faulty && host(id).groups().recorded().isEmpty()) throw new IllegalStateException("on purpose");
                    return factory(id);
                }).build()));
        return host(id).groups().startAllAsync(group -> factory(id)).join().keySet();
    }

    /** Stores each command, with the version in force, under its revision or index. So a read shows their order, and any repetition. */
    record Journal(String id) implements PartitionMachine, RocksDbStateMachine {
        public Result update(PartitionCommand command, WriteView rows) throws Exception { seen.add("partition " + text(command.key())); return add(command.revision(), text(command.payload()), command.applicationVersion(), rows); }
        public Result update(Command command, WriteView rows) throws Exception { return add(command.index(), text(command.copyBytes()), command.applicationVersion(), rows); }
        Result add(long revision, String command, int version, WriteView rows) throws Exception {
            for (; stalled.contains(id); Thread.sleep(50)) seen.add("stalled " + id + " " + brief(command));
            if (faulty && id.equals("c") && command.equals("poison")) throw new IllegalStateException("on purpose");
            if (command.equals("views")) return Result.of(bytes(views(rows)));
            rows.put(ByteBuffer.allocate(8).putLong(revision).array(), bytes(command + "@" + version));
            return new Result(revision, lookup(NONE, rows));
        }
        public Object lookup(Object query, ReadView rows) { return lookup((byte[]) query, rows); }
        public byte[] lookup(byte[] query, ReadView rows) {
            if (query.length > 0) throw text(query).equals("damage") ? new DamagedStateException("on purpose") : new IllegalArgumentException("on purpose");
            List<String> all = new ArrayList<>();
            rows.scan(NONE, null, (key, value) -> { String[] parts = text(value).split("@"); return all.add(brief(parts[0]) + "@" + parts[1]); });
            return all.isEmpty() ? null : bytes(String.join(" ", all));
        }
    }
    static final String VIEWS = "[a, ab, ac, b] [a, ab, ac] [b, ac, ab] [\u00e9, c] [b, bb, \u00e9] ab 2 null 1 4";
    /** Begins and ends with an empty view. */
    static String views(WriteView rows) {
        for (String key : List.of("\u00e9", "", "b", "ab", "a", "c", "ac")) rows.put(bytes(key), bytes(key));
        List<String> range = new ArrayList<>(), prefix = new ArrayList<>(), backward = new ArrayList<>(), last = new ArrayList<>(), writing = new ArrayList<>();
        rows.scan(bytes("a"), bytes("c"), (key, value) -> range.add(text(key)));
        rows.scanPrefix(bytes("a"), (key, value) -> prefix.add(text(value)));
        rows.scanBackward(bytes("ab"), bytes("c"), (key, value) -> backward.add(text(key)));
        rows.scanBackward(NONE, null, (key, value) -> last.add(text(key)) && last.size() < 2);
        rows.scan(bytes("b"), null, (key, value) -> { rows.put(bytes("bb"), NONE); rows.delete(bytes("c")); return writing.add(text(key)); });
        return Stream.of(range, prefix, backward, last, writing, text(rows.get(bytes("ab"))), rows.deleteRange(bytes("a"), bytes("b"), 2), text(rows.get(bytes("ab"))), rows.deleteRange(bytes("a"), bytes("b"), 2), rows.deleteRange(NONE, null, 99))
                .map(String::valueOf).collect(Collectors.joining(" "));
    }
    static StateMachineFactory factory(String id) { return stores.get(id).factory((group, replica) -> new Journal(id)); }

    static void start(String cluster, String ids) {
        ShardScheduler scheduler = new ShardScheduler() {
            public long nowMs() { return SYSTEM.nowMs(); }
            public void schedule(long delayMs, Runnable task) { SYSTEM.schedule(delayMs, () -> { synchronized (held) { if (holding && held.add(task)) return; } task.run(); }); }
        };
        for (String id : ids(ids)) {
            ServerSettings settings = settings(cluster, id);
            stores.put(id, new RocksDbStores(settings.stateDirectory(), 32 << 20));
            KeyAccess keys = (request, key) -> { if (text(key).equals("secret")) throw new PermissionDenied("on purpose"); };
            servers.put(id, ClusterServer.builder(settings, factory(id)).groups(2).host(config -> config.applicationVersion(2).maxClients(50))
                    .extension(new ShardServer(ShardService.builder(stores.get(id), () -> new Journal(id)).groups(2).scheduler(scheduler).build(), keys))
                    .extension(new ServerExtension() {
                        @Override public void start(ClusterServer server) {
                            server.host().calls().register("echo", ClientAccess.Role.WRITER, request -> CompletableFuture.completedFuture(bytes(server.settings().id() + ":" + text(request))));
                            server.host().calls().register("private", CompletableFuture::completedFuture);
                        }
                        @Override public String beginBackup(Duration timeout) { return "begun"; }
                        @Override public void finishBackup(String begun, Duration timeout) { seen.add("finish " + begun); }
                        @Override public void stop() { seen.add("stop " + id); }
                    }).access(request -> {
                        String payload = brief(UTF_8.decode(request.payload()).toString());
                        seen.add(request.client() + " " + request.operation() + " " + request.requiredRole() + " " + request.groupId() + " " + request.service() + " " + payload);
                        if (payload.equals("malformed")) throw new InvalidRequest("on purpose");
                        if (payload.equals("throw")) throw new IllegalStateException("on purpose");
                    }).start());
            hosts.put(id, servers.get(id).host());
        }
    }
    static void release() { synchronized (held) { holding = false; } while (!held.isEmpty()) held.remove().run(); }

    static void configure(String cluster, String members, String id, String... more) throws IOException {
        Files.writeString(Files.createDirectories(dir.resolve(cluster)).resolve(id + ".properties"), "deployment = %s\nid = %s\ndirectory = %2$s\nlisten = %s\ninitial.members = %s\n%s\n"
                .formatted(cluster, id, address(id), book(members).toString().replaceAll("[{}]", ""), String.join("\n", more)));
    }
    static ServerSettings settings(String cluster, String id) { return ServerSettings.load(dir.resolve(cluster + "/" + id + ".properties"), ""); }
    static void restore(String cluster, String ids) throws IOException { for (String id : ids(ids)) { configure(cluster, ids, id); StoppedServer.restore(settings(cluster, id), dir.resolve("backup"), QUIET); } }
    static void open(String cluster, String ids) { start(cluster, ids); use(ClusterClient.connect(cluster, List.of(address("a")), NettyTransport.factory(NettyTransportConfig.loopback()))); }
    static void use(ClusterClient next) { admin = ClusterAdmin.of(client = next); shards = Shards.of(client); servers.values().forEach(server -> server.ready(T).join()); }
    static void stop(String ids) {
        ids(ids).stream().map(id -> CompletableFuture.runAsync(() -> {
            if (servers.containsKey(id)) servers.remove(id).close(); else host(id).close();
            hosts.remove(id);
            stores.remove(id).close();
        }, task -> new Thread(task).start())).toList().forEach(CompletableFuture::join);
    }
    static void close() { if (client != null) client.close(); stop(String.join("", hosts.keySet())); }
    static NodeHost host(String id) { return hosts.get(id); }
    static List<String> ids(String letters) { return letters.chars().mapToObj(Character::toString).toList(); }
    static String address(String id) { return "127.0.0.1:" + (24620 + id.charAt(0) - 'a'); }
    static Map<String, String> book(String ids) { return new TreeMap<>(ids(ids).stream().collect(Collectors.toMap(id -> id, Released::address))); }

    static String put(long group, String command) { return text(client.sessions().propose(group, bytes(command), T).join().data()); }
    static String read(GroupCaller caller, long group) { return text(caller.query(group, NONE, T).join()); }
    static void putAll(String command) { for (var result : KEYS.stream().map(key -> shards.propose(bytes(key), bytes(command), T)).toList()) is("a revision is positive", true, result.join().value() > 0); }
    static void expectAll(UnaryOperator<String> history) {
        for (String key : KEYS) is("key number " + KEYS.indexOf(key), history.apply(key), text(shards.read(bytes(key), NONE, T).join()));
        List<String> listed = new ArrayList<>();
        byte[] next = null;
        do { KeyPage page = shards.keys(next, 7, T).join(); page.keys().forEach(key -> listed.add(text(key))); next = page.next(); } while (next != null);
        is("the pages have each key once, in the order of the hashes", true, KEYS.stream().sorted(Comparator.comparingLong(Released::hash)).toList().equals(listed));
    }
    static ShardStatus settled(int groups) throws Exception {
        ShardStatus[] status = {null};
        await("settled shards", () -> (status[0] = shards.status(T).join()).settled());
        is("wanted groups, groups and lost ranges", List.of(groups, groups, List.of()), List.of(status[0].wanted(), status[0].groups().size(), status[0].lost()));
        for (ShardStatus.Group group : status[0].groups()) is("equal shares", true, Math.abs(group.share() * groups - 1) < 0.001);
        return status[0];
    }
    static List<Long> plainGroups() { return admin.groups(T).stream().map(GroupStatus::id).filter(id -> id < Shards.MAP_GROUP).toList(); }
    static void consistent() throws Exception {
        for (GroupStatus group : admin.groups(T)) await("the hashes of group " + group.id(), () -> {
            ConsistencyReport report = again(() -> admin.check(group.id(), T));
            is("replicas of group " + group.id() + " that differ", List.of(), report.divergent());
            return report.isConsistent() && report.hashes().size() == servers.size();
        });
    }
    static long hash(String key) { try { return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(bytes(key))).getLong() >>> 32; } catch (java.security.NoSuchAlgorithmException e) { throw new AssertionError(e); } }
    /** The same for a call. */
    static <R> R again(Supplier<R> call) throws Exception {
        for (long end = System.nanoTime() + T.toNanos(); ; Thread.sleep(500)) try { return call.get(); } catch (FlotillaException | CompletionException e) { if (System.nanoTime() > end) throw e; }
    }

    static byte[] bytes(String text) { return text.getBytes(UTF_8); }
    static String text(byte[] bytes) { return bytes == null ? null : new String(bytes, UTF_8); }
    static String brief(String text) { return text.length() < 20 ? text : text.length() + "#" + text.hashCode(); }
    static void copy(Path from, Path to) throws IOException { Files.createDirectories(to); for (Path f : Files.walk(from).skip(1).toList()) Files.copy(f, to.resolve(from.relativize(f))); }
    static void delete(Path root) throws IOException { Files.walk(root).sorted(Comparator.reverseOrder()).forEach(f -> f.toFile().delete()); }
    static void await(String what, Callable<Boolean> done) throws Exception { for (long end = System.nanoTime() + T.toNanos(); !done.call(); Thread.sleep(100)) is(what + " in time", true, System.nanoTime() < end); }
    static void is(String what, Object expected, Object actual) { if (!Objects.equals(expected, actual)) throw new AssertionError(what + ": expected " + expected + ", got " + actual); }
    static void fails(Class<?> type, Runnable call) { try { call.run(); is("failure", type, null); } catch (FlotillaException | CompletionException e) { is("failure", type, type.isInstance(e) || type.isInstance(e.getCause()) ? type : e); } }

    public static void main(String[] args) throws Exception {
        String mode = args[0], verdict = "right: " + mode;
        if (org.slf4j.LoggerFactory.getLogger("ROOT") instanceof ch.qos.logback.classic.Logger root) root.setLevel(ch.qos.logback.classic.Level.toLevel(System.getenv("LOG"), ch.qos.logback.classic.Level.OFF));
        dir = Files.createTempDirectory("released");
        try {
            is("arguments are check DIR [PART]", true, args.length / 2 == 1 && mode.equals("check"));
            copy(Path.of(args[1]), dir);
            for (String part : args.length == 3 ? List.of(args[2]) : List.of("crashed", "backup", "restored", "resized", "sole", "hosts")) {
                mode = "check " + part;
                switch (part) {
                    case "crashed" -> checkCrashed();
                    case "backup" -> checkBackup();
                    case "restored" -> checkRestored();
                    case "resized" -> checkResized();
                    case "sole" -> checkSole();
                    case "hosts" -> checkHosts();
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
