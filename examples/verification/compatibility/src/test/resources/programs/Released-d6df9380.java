import static java.nio.charset.StandardCharsets.*;

import io.flotilla.*;
import io.flotilla.FlotillaException.*;
import io.flotilla.json.*;
import io.flotilla.rocksdb.*;
import io.flotilla.server.*;
import io.flotilla.shards.*;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import io.flotilla.transport.*;
import java.io.*;
import java.math.*;
import java.net.*;
import java.nio.file.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.regex.*;
import java.util.stream.*;

/**
 * Checks the data of release d6df9380 (0.9.0), on a copy. The last line starts with "right:" or "WRONG:".
 * Arguments: check DIR [PART].
 * Servers a to c listen on 127.0.0.1:27720 to 27722, and their monitors ten ports higher; the data records these addresses. Each PART is a directory in DIR:
 * <pre>
 * crashed  servers a, b and c while deliveries were held, with JSON rows, dates, sort keys, timers, events, request ids, and messages that are pending, have returned,
 *          or have arrived without their sender knowing. a was stopped, and b and c were copied while they ran. c has all that followed the backup only in its log
 * backup   of that cluster, with each of these kinds
 * fenced   a and b, a majority that was restored from the backup and has met a later generation
 * </pre>
 * DIR/expected.properties has what differs from one "write" to the next: dates, ids, positions and cursors.
 */
public class Released {
    static final Duration T = Duration.ofSeconds(120), MONTH = Duration.ofDays(30);
    static final byte[] NONE = {};
    static final Consumer<String> QUIET = line -> {};
    static final String LONGEST = "\u00f6".repeat(127) + "n"; // 255 bytes
    /** In the order of their code points. */
    static final List<String> KEYS = Stream.of(Stream.of("\0", "k"), IntStream.range(10, 22).mapToObj(i -> "key-" + i), Stream.of(LONGEST, "\uff21", "\ud83d\ude00")).flatMap(keys -> keys).toList();
    static final Map<String, ClusterServer> servers = new ConcurrentSkipListMap<>();
    static final Map<String, RocksDbStores> stores = new ConcurrentHashMap<>();
    static final Map<String, ShardService> services = new ConcurrentHashMap<>();
    static final Map<String, String> environment = new HashMap<>();
    static final Set<String> stalled = ConcurrentHashMap.newKeySet(), givenUp = ConcurrentHashMap.newKeySet();
    /** By id, in the order of the first calls of the sink. */
    static final Map<String, Event> offered = Collections.synchronizedMap(new LinkedHashMap<>());
    static final Properties expected = new Properties();
    static volatile boolean refusing = true;
    static Path dir;
    static ClusterClient client;
    static ClusterAdmin admin;
    static Shards shards;
    static TypedShards<Order, Get, Row> notes;

    enum Colour { RED, BLUE }
    sealed interface Shape {}
    record Dot() implements Shape {}
    record Box(int width, Shape inner) implements Shape {}
    record Primitives(boolean z, byte b, short s, int i, long l, float f, double d) {}
    record Defaults(Integer boxed, Boolean flag, String text, List<String> list, Set<Long> set, Map<String, Long> map, Optional<Integer> maybe) {}
    record Sets(Set<String> texts, Set<Colour> colours, Set<Integer> ints, Set<Long> longs, Set<UUID> ids, Set<Instant> instants, Set<LocalDate> days) {}
    record Maps(Map<String, List<Shape>> texts, Map<Colour, Integer> colours, Map<Integer, Integer> ints, Map<Long, Integer> longs, Map<UUID, Integer> ids, Map<Instant, Integer> instants, Map<LocalDate, Integer> days) {}
    record Names(int b, int a2, int a10, int Z) {}
    record Sample(BigDecimal price, double ratio, Map<Colour, Shape> shapes, String text) {}
    static final Sample SAMPLE = new Sample(new BigDecimal("12.50"), 2e23, Map.of(Colour.RED, new Dot(), Colour.BLUE, new Box(1, null)), "\u00f6\n\ud83d\ude00");

    static void json() throws Exception {
        UUID low = new UUID(1, 10), high = new UUID(-1, 0);
        Instant noon = Instant.parse("2030-01-31T12:00:00Z"), later = noon.plusMillis(500);
        LocalDate day = LocalDate.of(2030, 1, 31), far = day.withYear(10_000);
        Object[] pairs = {true, "true", (byte) -128, "-128", (short) 32767, "32767", 0, "0", Long.MIN_VALUE, "-9223372036854775808", 0.1f, "0.1", 1e10f, "1.0E10", Float.NaN, "'NaN'",
            1d, "1.0", -0d, "-0.0", 1e-4, "1.0E-4", 2e23, "2.0E23", Double.MIN_VALUE, "4.9E-324", Double.NaN, "'NaN'", 1 / 0d, "'Infinity'", -1 / 0d, "'-Infinity'",
            BigInteger.TWO.pow(70), "1180591620717411303424", new BigDecimal("12.50"), "12.50", new BigDecimal("1e3"), "1E+3", new BigDecimal("-0.00000001"), "-1E-8",
            "\"\\/\b\t\n\f\r\0\37\177\u00f6\u2028\ud83d\ude00\ud800", "'\\'\\\\/\\b\\t\\n\\f\\r\\u0000\\u001F\177\u00f6\u2028\\uD83D\\uDE00\\uD800'", Colour.RED, "'RED'", new byte[] {-5, -1, -2, 0}, "'+//+AA=='",
            low, "'00000000-0000-0001-0000-00000000000a'", noon, "'2030-01-31T12:00:00Z'", noon.plusNanos(1), "'2030-01-31T12:00:00.000000001Z'", Duration.ofMillis(91_800_500), "'PT25H30M0.5S'", day, "'2030-01-31'",
            LocalTime.NOON, "'12:00'", day.atTime(12, 0, 1), "'2030-01-31T12:00:01'", noon.atOffset(ZoneOffset.ofHours(1)), "'2030-01-31T13:00+01:00'",
            new Names(1, 2, 3, 4), "{'Z':4,'a10':3,'a2':2,'b':1}", new Box(1, new Box(0, new Dot())), "{'inner':{'Box':{'inner':{'Dot':{}}}},'width':1}",
            new Primitives(true, (byte) 1, (short) 2, 3, 4, 5, 6), "{'b':1,'d':6.0,'f':5.0,'i':3,'l':4,'s':2,'z':true}", new Primitives(false, (byte) 0, (short) 0, 0, 0, 0, 0), "{}",
            new Defaults(null, null, null, List.of(), Set.of(), Map.of(), Optional.empty()), "{}",
            new Defaults(0, false, "", List.of("b", "a"), Set.of(0L), Map.of("", 0L), Optional.of(0)), "{'boxed':0,'flag':false,'list':['b','a'],'map':{'':0},'maybe':0,'set':[0],'text':''}",
            new Sets(Set.of("a", "B", "\uff21", "\ud83d\ude00"), Set.of(Colour.values()), Set.of(10, 9, -1), Set.of(10L, 9L), Set.of(low, high), Set.of(noon, later), Set.of(day, far)),
            "{'colours':['BLUE','RED'],'days':['2030-01-31','+10000-01-31'],'ids':['%s','%s'],'instants':['%s','%s'],'ints':[-1,9,10],'longs':[9,10],'texts':['B','a','\\uD83D\\uDE00','\uff21']}".formatted(low, high, noon, later),
            new Maps(Map.of("a", List.of(new Dot()), "B\n", List.of()), Map.of(Colour.RED, 2, Colour.BLUE, 1), Map.of(10, 2, 9, 1), Map.of(10L, 2, 9L, 1), Map.of(low, 1, high, 2), Map.of(noon, 1, later, 2), Map.of(day, 1, far, 2)),
            "{'colours':{'BLUE':1,'RED':2},'days':{'2030-01-31':1,'+10000-01-31':2},'ids':{'%s':1,'%s':2},'instants':{'%s':1,'%s':2},'ints':{'9':1,'10':2},'longs':{'9':1,'10':2},'texts':{'B\\n':[],'a':[{'Dot':{}}]}}".formatted(low, high, noon, later)};
        for (int i = 0; i < pairs.length; i += 2) exact(pairs[i].getClass(), pairs[i], (String) pairs[i + 1]);
        exact(Order.class, new Pay(3), "{'Pay':{'times':3}}");
        is("null collections and negative zeros", "{}{}", text(JsonCodecs.of(Defaults.class).encode(new Defaults(null, null, null, null, null, null, null))) + text(JsonCodecs.of(Primitives.class).encode(new Primitives(false, (byte) 0, (short) 0, 0, 0, -0f, -0d))));
        JsonCodec<Box> box = JsonCodecs.of(Box.class);
        is("other forms of a row", Arrays.asList(new Box(0, null), null), Arrays.asList(box.decode(quoted(" { 'width' : 0, 'inner' : null }\n")), box.decodeOrNull(null)));
        byte[] newer = quoted("{'more':[{}],'width':1}");
        is("unknown fields, skipped", List.of(new Box(1, null), new Box(1, null)), List.of(box.ignoringUnknownFields().decode(newer), JsonCodecs.client(Box.class, Box.class, Box.class).results().decode(newer)));
        for (String bad : List.of("{", "{}{}", text(newer), "{'width':1,'width':1}", "{'width':'1'}", "{'width':1.5}", "{'width':2147483648}", "{'inner':{'Ball':{}}}")) fails(JsonCodecException.class, () -> box.decode(quoted(bad)));
        is("the place", "/inner/Box/more", fails(JsonCodecException.class, () -> box.decode(quoted("{'inner':{'Box':{'more':1}}}"))).place());
        fails(JsonCodecException.class, () -> JsonCodecs.of(String.class).decode(new byte[] {'"', -1, '"'}));
        fails(JsonCodecException.class, () -> box.withLimits(10, 9).encode(new Box(1, null)));
        fails(JsonCodecException.class, () -> box.withLimits(99, 2).encode(new Box(1, new Dot())));
        fails(IllegalArgumentException.class, () -> JsonCodecs.of(Thread.class));
        var limited = JsonCodecs.group(String.class, BigInteger.class, String.class);
        is("the largest values", List.of(1 << 20, 100, 16 << 20), List.of(limited.commands().encode("x".repeat((1 << 20) - 2)).length, limited.queries().encode(BigInteger.TEN.pow(99)).length, limited.results().encode("x".repeat((16 << 20) - 2)).length));
    }
    static <V> void exact(Class<V> type, Object value, String json) {
        is("JSON of " + type.getSimpleName(), text(quoted(json)), text(JsonCodecs.of(type).encode(type.cast(value))));
        is("the value of " + json, true, Objects.deepEquals(value, JsonCodecs.of(type).decode(quoted(json))));
    }

    static void checkCrashed() throws Exception {
        open("crashed", "abc");
        is("the stored cursor of a search", reversed(KEYS.subList(2, KEYS.size() - 5)), keys(notes.search("rank").descending().from(SortKey.of(-3)).after(expected.getProperty("cursor.search")).timeout(T).stream(GET)));
        is("the stored cursor of find", keys(notes.stream("name", GET).skip(5)), keys(pages(Base64.getUrlDecoder().decode(expected.getProperty("cursor.find")), next -> notes.find("name", GET, next, 5, T)).stream().flatMap(page -> page.matches().stream())));
        consistent();
        await("the stored timer", () -> read("woken").notes().size() > 1);
        is("messages of timers, and a skipped event", List.of("alarm>past alarm>soon", List.of()), List.of(read("woken").text(), names("skipping", ShardItem.Kind.EVENT)));
        servesStored("first second third", true);
    }
    static void checkBackup() throws Exception {
        is("a consistent cut", true, Backup.verify(dir.resolve("backup"), QUIET).isConsistentCut());
        restore("copy", "ab");
        open("copy", "ab");
        servesStored("first second", false);
    }
    static void checkFenced() throws Exception {
        start("fenced", "ab");
        fails(FlotillaException.class, () -> TypedShards.of(Shards.of(servers.get("a").host()), CODEC).propose("k", run("note lost"), Duration.ofSeconds(8)).join());
        for (String id : ids("ab")) is("probes of " + id, List.of(503, 503), List.of(http(id, "/livez").getResponseCode(), http(id, "/readyz").getResponseCode()));
        close();
        for (String id : ids("ab")) Files.writeString(dir.resolve(id + ".json"), tool(0, "inspect --settings @fenced/" + id + ".properties", "laterCluster=" + expected.get("later")));
        String plan = StoppedServer.planRecovery(settings("fenced", "a"), List.of(Inspection.read(dir.resolve("a.json")), Inspection.read(dir.resolve("b.json"))), RecoveryOptions.NONE).cluster();
        is("a new plan exceeds that generation", true, ClusterId.parse(plan).supersedes(ClusterId.parse(expected.getProperty("later"))));
        tool(2, "recover @a.json @b.json --settings @fenced/a.properties --plan=" + expected.get("later"), "");
        for (String id : ids("ab")) tool(0, "recover @a.json @b.json --settings @fenced/" + id + ".properties --plan=" + plan, "lost[]=c withoutCopy destroyed groups[].{step=KEEP,histories}");
        open("fenced", "abc");
        servesStored("first second", false);
    }

    /** Gives each key a note, a date, three sort keys, a timer of a year, an event, two messages and a request id. */
    static void round(String name) {
        is("failures", List.of(), TypedShards.of(shards.withRetention(MONTH), CODEC).proposeAll(KEYS.stream().map(key -> new KeyedCommand<>(key, name, script(name, key))), 4, T,
                (command, row) -> expected.put(name + "." + KEYS.indexOf(command.key()), row.at().toString())).failures());
    }
    static Order script(String name, String key) {
        return new Run(List.of("note %s;date %1$s;rank rank %d;name;timer %1$s 31536000000;emit %1$s;send inbox-%d note %1$s;send inbox-%3$d note again".formatted(name, KEYS.indexOf(key) - 5, KEYS.indexOf(key)).split(";")), SAMPLE);
    }
    static Instant date(String round, String key) { return Instant.parse(expected.getProperty(round + "." + KEYS.indexOf(key))); }
    static List<Event> events(String key) { return List.copyOf(offered.values()).stream().filter(event -> event.keyText().equals(key)).toList(); }

    /** The cluster has all that these rounds have stored, and goes on: old hidden rows move, and old messages and events are delivered. */
    static void serves(String history) throws Exception {
        List<String> rounds = List.of(history.split(" "));
        await("settled shards", () -> shards.status(T).join().settled());
        isSorted(rounds);
        shards.resize(3, T).join();
        isSorted(rounds);
        for (String round : rounds) for (String key : KEYS) is("the stored result of " + round, new Row(rounds.subList(0, rounds.indexOf(round) + 1), date(round, key), 0, SAMPLE), notes.propose(key, round, script(round, key), T).join());
        fails(RequestIdReused.class, () -> notes.propose("k", "first", run("note other"), T).join());
        for (String key : KEYS) put(key, "emit new;send inbox-" + KEYS.indexOf(key) + " note new");
        refusing = false;
        await("the deliveries", () -> total(hidden -> hidden.events() + hidden.messages() + hidden.messageIds()) == 0);
        for (String key : KEYS) {
            is("row", new Row(rounds, date(rounds.get(rounds.size() - 1), key), 0, SAMPLE), read(key));
            is("timers and terms", Stream.concat(rounds.stream(), Stream.of((history + " name rank").split(" ")).sorted()).toList(), notes.read(key, new Get(true), T).join().notes());
            is("messages", Stream.of((history.replace(" ", " again ") + " again new").split(" ")).map(note -> key + ">" + note).toList(), read("inbox-" + KEYS.indexOf(key)).notes());
            List<Event> events = events(key);
            is("events", history + " new", events.stream().map(event -> text(event.payload())).collect(Collectors.joining(" ")));
            for (int i = 1; i < events.size(); i++) is("an event is covered by an earlier one", false, events.get(i).position().isCoveredBy(events.get(i - 1).position()));
        }
        put("k", "rank rank 99");
        is("a replaced sort key", Stream.concat(KEYS.stream().filter(key -> !key.equals("k")), Stream.of("k")).toList(), keys(notes.search("rank").stream(GET)));
        consistent();
    }
    static void isSorted(List<String> rounds) {
        for (String term : List.of("rank", "name")) is("order by " + term, List.of(KEYS, reversed(KEYS)), List.of(keys(notes.search(term).limit(7).stream(GET)), keys(notes.search(term).descending().limit(7).stream(GET))));
        is("ranges", List.of(KEYS.subList(3, 7), KEYS.subList(1, 4)), List.of(keys(notes.search("rank").from(SortKey.of(-2)).before(SortKey.of(2)).stream(GET)), keys(notes.search("name").from(SortKey.of("k")).before(SortKey.of("key-12")).stream(GET))));
        for (String round : rounds) {
            Instant from = date(round, "key-15");
            is("order by date", KEYS.stream().map(key -> date(round, key)).filter(at -> !at.isBefore(from)).sorted().toList(), notes.search(round).from(SortKey.of(from)).stream(GET).map(match -> date(round, match.keyText())).toList());
        }
    }
    static void servesStored(String history, boolean sameCluster) throws Exception {
        serves(history);
        is("messages that had arrived apply once", read("payer").count(), read("bank").count());
        is("a handled return, and the largest message", List.of("nobody<break", 262_123), List.of(read("careful").text(), read("wide").text().length()));
        is("returned messages", Set.of(expected.getProperty("returned").split(" ")), Set.copyOf(names("careless", ShardItem.Kind.RETURNED)));
        tool(0, "events --force --timeout=2m --skip=" + expected.getProperty("returned").split(" ")[0], "kind=returned key=careless to=nobody");
        is("those that are left", 1L, total(ShardStatus.Hidden::returnedMessages));
        for (String key : KEYS) {
            List<Event> events = events(key);
            Event last = events.get(events.size() - 1);
            for (Event event : events) is("the id " + event.id() + " is an old one", event != last, List.of(expected.getProperty("events." + KEYS.indexOf(key)).split(" ")).contains(event.id()));
            EventPosition first = events.get(0).position();
            String known = expected.getProperty("position." + events.get(0).id()); // null unless the failing sink had got that event
            if (known != null) is("a stored position", EventPosition.parse(known), first);
            is("a new position covers an old one", sameCluster, first.isCoveredBy(last.position()));
        }
        is("now is the wall clock", true, Duration.between(put("clock", "date t").at(), Instant.now()).abs().compareTo(T) < 0);
    }

    sealed interface Order {}
    record Run(List<String> steps, Sample sample) implements Order {}
    record Pay(int times) implements Order, VersionedCommand {
        Pay { if (times < 0) throw new IllegalArgumentException("on purpose"); }
        public int applicationVersion() { return 1; }
    }
    record Get(boolean timersAndTerms) {}
    record Row(List<String> notes, Instant at, long count, Sample sample) { String text() { return String.join(" ", notes); } }
    static final Get GET = new Get(false);
    static final GroupCodec<Order, Get, Row> CODEC = JsonCodecs.group(Order.class, Get.class, Row.class);
    static final JsonCodec<Row> ROW = JsonCodecs.of(Row.class);

    /** Keeps a key's notes in one row, each with its sender. So a read shows their order, and any repetition. */
    static class Notes extends TypedPartitionMachine<Order, Get, Row> {
        final String server;
        Notes(String server) { super(CODEC); this.server = server; }
        @Override protected Row apply(Order order, Partition partition) throws Exception {
            while (stalled.contains(server)) Thread.sleep(50);
            Run run = order instanceof Pay pay ? (Run) run("count;send bank count;".repeat(pay.times())) : (Run) order;
            Row old = Objects.requireNonNullElse(ROW.decodeOrNull(partition.get(NONE)), new Row(List.of(), null, 0, null));
            List<String> all = new ArrayList<>(old.notes());
            Instant at = old.at();
            long count = old.count();
            for (String step : run.steps()) {
                String[] words = step.split(" ", 3);
                switch (words[0]) {
                    case "note" -> all.add((partition.sender() == null ? "" : partition.senderText() + ">") + words[1]);
                    case "count" -> count++;
                    case "send" -> send(partition, words[1], run(words[2]));
                    case "date" -> partition.index(words[1], at = partition.now());
                    case "rank" -> partition.index(words[1], Long.parseLong(words[2]));
                    case "name" -> partition.index("name", SortKey.of(partition.keyText()));
                    case "index" -> partition.index(words[1]);
                    case "timer" -> partition.setTimer(words[1], Duration.ofMillis(Long.parseLong(words[2])));
                    case "emit" -> partition.emit(bytes(words[1]));
                    case "clear" -> partition.clear();
                    case "break" -> partition.index("");
                }
            }
            Row row = new Row(all, at, count, run.sample() == null ? old.sample() : run.sample());
            if (!row.equals(old)) partition.put(NONE, ROW.encode(row));
            return row;
        }
        @Override protected Row query(Get query, PartitionReader partition) {
            if (partition.keyText().equals("unreadable")) throw new ArithmeticException("on purpose");
            return query.timersAndTerms() ? new Row(Stream.concat(partition.timers().stream(), partition.terms().stream()).toList(), null, 0, null) : ROW.decodeOrNull(partition.get(NONE));
        }
        @Override public void onTimer(String name, Partition partition) throws Exception { apply(run("date fired;send woken note " + name), partition); }
        @Override public boolean onUndeliverable(ReturnedMessage message, Partition partition) throws Exception {
            apply(run("note " + message.toText() + "<" + ((Run) CODEC.commands().decode(message.payload())).steps().get(0)), partition);
            return partition.keyText().equals("careful");
        }
    }
    static final EventSink SINK = batch -> {
        batch.events().forEach(event -> offered.putIfAbsent(event.id(), event));
        if (refusing || batch.events().stream().anyMatch(event -> text(event.payload()).matches("stuck|poison"))) throw new IOException("on purpose");
        return CompletableFuture.completedFuture(null);
    };
    static void start(String cluster, String ids) {
        for (String id : ids(ids)) {
            ServerSettings settings = settings(cluster, id);
            stores.put(id, new RocksDbStores(settings.stateDirectory(), 32 << 20));
            services.put(id, ShardService.builder(stores.get(id), () -> new Notes(id)).groups(2).applicationVersion(1).sink(SINK)
                    .undeliverableEvents(Duration.ZERO, (event, failure) -> { if (!text(event.payload()).equals("poison")) throw new IOException("on purpose"); givenUp.add(event.keyText()); }).build());
            servers.put(id, ShardServer.builder(settings, services.get(id)).start());
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", cluster, "FLOTILLA_SEEDS", address("a") + "," + address("b")));
        }
    }

    static void configure(String cluster, String ids) throws IOException {
        for (String id : ids(ids)) Files.writeString(Files.createDirectories(dir.resolve(cluster)).resolve(id + ".properties"), "deployment = %s\nid = %s\ndirectory = %2$s\nlisten = %s\nmonitor.listen = 127.0.0.1:%d\ninitial.members = %s\nbootstrap = manual\n"
                .formatted(cluster, id, address(id), port(id) + 10, members(ids)));
    }
    static void found(String cluster) throws Exception { configure(cluster, "abc"); start(cluster, "abc"); tool(0, "init --timeout=2m", ""); open(cluster, ""); until(0, "status --wait", "requiredVersion=1"); }
    static void restore(String cluster, String ids) throws IOException { configure(cluster, ids); for (String id : ids(ids)) StoppedServer.restore(settings(cluster, id), dir.resolve("backup"), QUIET); }
    static void open(String cluster, String ids) {
        start(cluster, ids);
        servers.values().forEach(server -> server.ready(T).join());
        admin = ClusterAdmin.of(client = ClusterClient.connect(ClientEnvironment.load(environment).build()));
        notes = TypedShards.of(shards = Shards.of(client), CODEC);
    }
    static ServerSettings settings(String cluster, String id) { return ServerSettings.load(dir.resolve(cluster + "/" + id + ".properties"), ""); }
    static void stop(String ids) { ids(ids).stream().map(id -> CompletableFuture.runAsync(() -> { servers.remove(id).close(); stores.remove(id).close(); }, task -> new Thread(task).start())).toList().forEach(CompletableFuture::join); }
    static void close() { if (client != null) client.close(); stop(String.join("", servers.keySet())); }
    static List<String> ids(String letters) { return letters.chars().mapToObj(Character::toString).toList(); }
    static int port(String id) { return 27720 + id.charAt(0) - 'a'; }
    static String address(String id) { return "127.0.0.1:" + port(id); }
    static String members(String ids) { return ids(ids).stream().map(id -> id + "=" + address(id)).collect(Collectors.joining(", ")); }
    static HttpURLConnection http(String id, String path) throws IOException { return (HttpURLConnection) URI.create("http://127.0.0.1:" + (port(id) + 10) + path).toURL().openConnection(java.net.Proxy.NO_PROXY); }

    static Order run(String steps) { return new Run(List.of(steps.split(";")), null); }
    static Row put(String key, String steps) { return notes.propose(key, run(steps), T).join(); }
    static Row read(String key) { return notes.read(key, GET, T).join(); }
    static List<String> keys(Stream<MatchPage.Match<Row>> matches) { try (matches) { return matches.map(MatchPage.Match::keyText).toList(); } }
    static List<MatchPage<Row>> pages(byte[] first, Function<byte[], CompletableFuture<MatchPage<Row>>> call) { return Stream.iterate(call.apply(first).join(), Objects::nonNull, page -> page.next() == null ? null : call.apply(page.next()).join()).toList(); }
    static List<String> names(String key, ShardItem.Kind kind) { return ShardInspector.of(client, ShardScheduler.SYSTEM).key(bytes(key), null, 1000, T).join().items().stream().filter(item -> item.kind() == kind).map(item -> text(item.name())).toList(); }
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

    /**
     * Runs a command with --json, and returns its output; "@" stands for the working directory, and the code -1 for 0 or 1. Its result must have these fields, as PATH or PATH=VALUE without quotes, and may have others.
     * To save time, the tool runs in this JVM. That entry point is not promised, so this one call may be adapted.
     */
    static String tool(int code, String command, String fields) {
        StringWriter out = new StringWriter(), err = new StringWriter();
        int exit = io.flotilla.cli.Flotilla.run(Stream.of((command + " --json").split(" ")).map(word -> word.replace("@", dir + "/")).toArray(String[]::new), environment, new PrintWriter(out), new PrintWriter(err));
        is("exit code of " + command, code, exit == code || code == -1 && exit <= 1 ? code : exit + " " + err + out);
        if (fields.isEmpty()) return out.toString();
        Set<String> found = new TreeSet<>();
        flatten(Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\[\\]{}]|[^\\s,:\\[\\]{}]+").matcher(out.toString()).results().map(MatchResult::group).collect(Collectors.toCollection(ArrayDeque::new)), "", found);
        for (String field : fields.split(" ")) for (String end : field.replaceAll(".*\\.\\{(.*)}", "$1").split(",")) {
            String path = field.substring(0, field.indexOf(".{") + 1) + end;
            is("field of " + command, path, found.contains(path) ? path : found);
        }
        return out.toString();
    }
    static void flatten(Queue<String> tokens, String path, Set<String> found) {
        String token = tokens.remove();
        found.add(path);
        if (!token.matches("[\\[{]")) { found.add(path + "=" + token.replaceAll("\\\\(.)", "$1").replace("\"", "")); return; }
        while (!tokens.element().matches("[]}]")) flatten(tokens, token.equals("[") ? path + "[]" : path + (path.isEmpty() ? "" : ".") + tokens.remove().replace("\"", ""), found);
        tokens.remove();
    }
    /** For a command that may be repeated, and whose answer an election can change. */
    static String until(int code, String command, String fields) throws Exception {
        for (long end = System.nanoTime() + T.toNanos(); ; Thread.sleep(500)) try { return tool(code, command, fields); } catch (AssertionError e) { if (System.nanoTime() > end) throw e; }
    }
    /** The same for a call. */
    static <R> R again(Supplier<R> call) throws Exception {
        for (long end = System.nanoTime() + T.toNanos(); ; Thread.sleep(500)) try { return call.get(); } catch (FlotillaException | CompletionException e) { if (System.nanoTime() > end) throw e; }
    }

    static List<String> reversed(List<String> list) { List<String> copy = new ArrayList<>(list); Collections.reverse(copy); return copy; }
    static byte[] quoted(String json) { return bytes(json.replace('\'', '"')); }
    static byte[] bytes(String text) { return text.getBytes(UTF_8); }
    static String text(byte[] bytes) { return bytes == null ? null : new String(bytes, UTF_8); }
    static void copy(Path from, Path to) throws IOException { Files.createDirectories(to); for (Path f : Files.walk(from).skip(1).toList()) Files.copy(f, to.resolve(from.relativize(f))); }
    static void delete(Path root) throws IOException { Files.walk(root).sorted(Comparator.reverseOrder()).forEach(f -> f.toFile().delete()); }
    static void await(String what, Callable<Boolean> done) throws Exception { for (long end = System.nanoTime() + T.toNanos(); !done.call(); Thread.sleep(100)) is(what + " in time", true, System.nanoTime() < end); }
    static void is(String what, Object expected, Object actual) { if (!Objects.equals(expected, actual)) throw new AssertionError(what + ": expected " + expected + ", got " + actual); }
    static <E> E fails(Class<E> type, Runnable call) {
        try { call.run(); } catch (RuntimeException e) { Throwable cause = e instanceof CompletionException ? e.getCause() : e; is("failure", type, type.isInstance(cause) ? type : cause); return type.cast(cause); }
        throw new AssertionError("no " + type.getSimpleName());
    }

    public static void main(String[] args) throws Exception {
        String mode = args[0], verdict = "right: " + mode;
        if (org.slf4j.LoggerFactory.getLogger("ROOT") instanceof ch.qos.logback.classic.Logger root) root.setLevel(ch.qos.logback.classic.Level.toLevel(System.getenv("LOG"), ch.qos.logback.classic.Level.OFF));
        dir = Files.createTempDirectory("released");
        try {
            is("arguments are check DIR [PART]", true, args.length / 2 == 1 && mode.equals("check"));
            json();
            copy(Path.of(args[1]), dir);
            expected.load(new StringReader(Files.readString(dir.resolve("expected.properties"))));
            for (String part : args.length == 3 ? List.of(args[2]) : List.of("crashed", "backup", "fenced")) {
                mode = "check " + part;
                refusing = true;
                offered.clear();
                switch (part) {
                    case "crashed" -> checkCrashed();
                    case "backup" -> checkBackup();
                    case "fenced" -> checkFenced();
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
