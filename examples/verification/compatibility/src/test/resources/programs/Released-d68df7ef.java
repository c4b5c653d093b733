import static java.nio.charset.StandardCharsets.*;

import io.flotilla.*;
import io.flotilla.FlotillaException.*;
import io.flotilla.config.*;
import io.flotilla.entities.*;
import io.flotilla.entities.Command;
import io.flotilla.entities.Event;
import io.flotilla.json.*;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.rocksdb.*;
import io.flotilla.server.*;
import io.flotilla.shards.*;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import io.flotilla.shards.testkit.EntitySchema;
import io.flotilla.statemachine.*;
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
 * Checks the data of release d68df7ef (0.10.0), on a copy. The last line starts with "right:" or "WRONG:".
 * Arguments: check DIR [PART].
 * Servers a to c listen on 127.0.0.1:27820 to 27822, and their monitors ten ports higher; the data records these addresses. Each PART is a directory in DIR:
 * <pre>
 * crashed   servers a, b and c with three kinds of entities, while deliveries were held; see round(). a was stopped, and has a recovery plan to withdraw. b and c were
 *           copied while they ran. c has its state from after the first round, so it has the recordings of the other two only in its log
 * backup    of that cluster, in the second round. It is written with "crashed"
 * audited   three servers with a state machine on shards of format 4, with rejected messages, and a plain group in which they have found c to differ
 * split     a and b, which were recovered separately, with an unstarted plan that keeps a, gives up a group of b, and revives one that b has destroyed
 * founders  three bare hosts, of which b and c have stored that a has group 1 without them
 * </pre>
 * DIR/expected.properties has what differs from one "write" to the next: dates, random values, ids and cursors.
 */
public class Released {
    static final Duration T = Duration.ofSeconds(120), MONTH = Duration.ofDays(30);
    static final byte[] NONE = {};
    static final Consumer<String> QUIET = line -> {};
    static final String LONGEST = "\u00f6".repeat(125); // 255 bytes with its kind
    static final List<String> IDS = List.of("\0", "a/b", "k", "id-3", "id-4", "id-5", "id-6", "id-7", LONGEST, "\ud83d\ude00");
    static final Map<String, ClusterServer> servers = new ConcurrentSkipListMap<>();
    static final Map<String, RocksDbStores> stores = new ConcurrentHashMap<>();
    static final Map<String, ShardService> services = new ConcurrentHashMap<>();
    static final Map<String, NodeHost> hosts = new TreeMap<>();
    static final Map<String, String> environment = new HashMap<>();
    /** The rounds whose handlers fail. */
    static final Set<String> broken = ConcurrentHashMap.newKeySet();
    /** By id, in the order in which the sink has first accepted them. */
    static final Map<String, EmittedEvent> accepted = Collections.synchronizedMap(new LinkedHashMap<>());
    static final Properties expected = new Properties();
    static volatile boolean refusing = true;
    static Entities build;
    static Path dir;
    static ClusterClient client;
    static ClusterAdmin admin;
    static Shards shards;
    static EntityClient<Note> notes;

    enum Colour { RED, @StoredAs("BLEU") BLUE }
    sealed interface Shape {}
    record Dot() implements Shape {}
    record Box(int width, Shape inner) implements Shape {}
    record Sample(boolean flag, int number, BigDecimal price, String text, Colour colour, Optional<Long> maybe, Set<String> set, Map<Colour, Shape> shapes, Instant at) {}
    static final Sample SAMPLE = new Sample(true, -1, new BigDecimal("12.50"), "\u00f6\n\ud83d\ude00", Colour.BLUE, Optional.of(0L), Set.of("b", "a"), Map.of(Colour.RED, new Dot(), Colour.BLUE, new Box(0, null)), Instant.parse("2030-01-31T12:00:00.5Z"));
    static final Sample EMPTY = new Sample(false, 0, null, null, null, Optional.empty(), Set.of(), Map.of(), null);

    /** Runs scripts. Its notes show the order of its calls, and any repetition. */
    @Kind("note") static class Note extends Entity<Note.State> {
        record State(List<String> notes, Instant at, long count, UUID chance) { String text() { return String.join(" ", notes); } }
        record Run(String steps) implements Command<State> { Run { if (steps == null) throw new IllegalArgumentException("on purpose"); } }
        record Echo(Sample sample) implements Command<Sample> {}
        record Step(String steps) implements Message {}
        record Get() implements Query<State> {}
        record Lines(String after, int limit) implements Query<List<String>> {}
        record Noted(String text, int zero, List<String> none, Sample sample) implements Event {}
        static final Rows<Sample> LINES = Rows.of("lines", Sample.class);

        State on(Run run, Context<State> note) {
            for (String step : run.steps.split(";")) {
                String[] words = step.split(" ", 3);
                State old = note.state();
                switch (words[0]) {
                    case "note" -> note.set(new State(plus(old.notes, words[1]), old.at, old.count, old.chance));
                    case "count" -> note.set(new State(old.notes, old.at, old.count + 1, old.chance));
                    case "date" -> note.index(words[1], note.set(new State(old.notes, note.now(), old.count, UUID.randomUUID())).at);
                    case "rank" -> note.index(words[1], SortKey.of(Long.parseLong(words[2])));
                    case "index" -> note.index(words[1]);
                    case "unindex" -> note.unindex(words[1]);
                    case "row" -> note.put(LINES, words[1], words[1].equals("empty") ? EMPTY : SAMPLE);
                    case "unrow" -> note.remove(LINES, words[1]);
                    case "timer" -> note.setTimer(words[1], new Step(words[2].split(" ", 2)[1].replace(',', ';')), Duration.ofMillis(Long.parseLong(words[2].split(" ")[0])));
                    case "cancel" -> note.cancelTimer(words[1], Step.class);
                    case "emit" -> note.emit(new Noted(words[1], 0, List.of(), words.length > 2 ? EMPTY : null));
                    case "call" -> note.send(Note.class, words[1], new Run(words[2]));
                    case "tell" -> note.send(Inbox.class, words[1], new Inbox.Put(words[2]));
                    case "delete" -> note.delete();
                    case "veto" -> { if (broken.contains(words[1])) throw new Rejected("no." + words[1], "on purpose"); }
                    default -> failIf(words[1]);
                }
            }
            return note.state();
        }
        Sample on(Echo echo, Context<State> note) { return echo.sample; }
        void on(Step step, Context<State> note) { on(new Run(step.steps), note); }
        void on(Returned<Inbox.Put> returned, Context<State> note) {
            if (note.id().equals("careless")) throw new Rejected("careless");
            on(new Run("note " + returned.id() + "<" + returned.code() + "<" + returned.message().text), note);
        }
        State on(Get get, View<State> note) {
            if (note.id().equals("secret")) throw new Rejected("secret");
            failIf(note.id());
            return note.exists() ? note.state() : null;
        }
        List<String> on(Lines lines, View<State> note) {
            return note.list(LINES, lines.after, lines.limit).stream().map(row -> row.key() + (row.value().equals(row.key().equals("empty") ? EMPTY : SAMPLE) && note.get(LINES, row.key()).orElseThrow().equals(row.value()) ? "" : "?")).toList();
        }
    }
    @Kind("in.box-1_") static class Inbox extends Entity<Inbox.State> {
        record State(String text) {}
        record Put(String text) implements Message {}
        record Clear() implements Command<Void> {}
        record Get() implements Query<String> {}
        @Override protected State initialState() { return new State(">"); }
        void on(Put put, Context<State> inbox) {
            if (inbox.id().equals("nobody")) throw new Rejected("unknown");
            if (inbox.id().equals("parked")) failIf(put.text);
            inbox.set(new State(inbox.state().text + " " + put.text));
        }
        void on(Clear clear, Context<State> inbox) { inbox.delete(); }
        String on(Get get, View<State> inbox) { return inbox.state().text; }
    }
    @Kind("customer") static class Before extends Entity<Before.State> {
        enum Level { BASIC, GOLT }
        record State(String adress, String fax, Level level, List<String> reminders) {}
        record Phone(String nummer, BigDecimal extra) {}
        record Memo(String txt) {}
        record Register(String adress) implements Command<State> {}
        record Remind(String txt) implements Message {}
        record Moved(String adress) implements Event {}
        static final Rows<Phone> PHONES = Rows.of("phones", Phone.class);
        static final Rows<Memo> MEMOS = Rows.of("memos", Memo.class);
        State on(Register register, Context<State> customer) {
            customer.put(PHONES, "home", new Phone("1", new BigDecimal("1.50")));
            customer.put(MEMOS, "m", new Memo("x"));
            customer.setTimer("", new Remind("year"), Duration.ofDays(365));
            customer.setTimer("now", new Remind("timer"), Duration.ZERO);
            customer.send(Before.class, customer.id(), new Remind("message"));
            customer.emit(new Moved(register.adress));
            return customer.set(new State(register.adress, "2", Level.GOLT, List.of()));
        }
        void on(Remind remind, Context<State> customer) {
            failIf(customer.id());
            customer.set(new State(customer.state().adress, "2", Level.GOLT, plus(customer.state().reminders, remind.txt)));
        }
    }
    /** The next build. It has renamed, removed and added names, does not know Phone.extra, and has renamed Memo.txt without saying so. */
    @Kind("customer") static class After extends Entity<After.Profile> {
        enum Level { @StoredAs("GOLT") GOLD, BASIC }
        @Removed("fax") record Profile(String email, @StoredAs("adress") String address, Level level, List<String> reminders) {}
        record Phone(@StoredAs("nummer") String number) {}
        record Memo(String text) {}
        @StoredAs("Register") record SignUp(@StoredAs("adress") String address, String email) implements Command<Profile> {}
        @StoredAs("Remind") record Nudge(@StoredAs("txt") String text) implements Message {}
        @StoredAs("Moved") record Relocated(@StoredAs("adress") String address) implements Event {}
        record Touch() implements Command<Profile> {}
        record ReadMemo() implements Query<Memo> {}
        static final Rows<Phone> PHONES = Rows.of("phones", Phone.class);
        static final Rows<Memo> MEMOS = Rows.of("memos", Memo.class);
        Profile on(SignUp signUp, Context<Profile> customer) { throw new Rejected("closed"); }
        Profile on(Touch touch, Context<Profile> customer) {
            customer.put(PHONES, "home", new Phone(customer.get(PHONES, "home").orElseThrow().number + "0"));
            customer.cancelTimer("", Nudge.class);
            return customer.set(new Profile("e", customer.state().address, customer.state().level, customer.state().reminders.stream().sorted().toList()));
        }
        void on(Nudge nudge, Context<Profile> customer) {
            failIf(customer.id());
            customer.set(new Profile(null, customer.state().address, customer.state().level, plus(customer.state().reminders, nudge.text)));
        }
        Memo on(ReadMemo read, View<Profile> customer) { return customer.get(MEMOS, "m").orElseThrow(); }
    }
    @Kind("shapes") static class Shapes extends Entity<Sample> {}
    static final Entities BEFORE = Entities.of(new Note(), new Inbox(), new Before()), AFTER = Entities.of(List.of(new Note(), new Inbox(), new After()));
    static void failIf(String round) { if (broken.contains(round)) throw new IllegalStateException("on purpose"); }

    static void json() {
        InMemoryShards memory = use(InMemoryShards.of(BEFORE));
        String full = "{'at':'2030-01-31T12:00:00.500Z','colour':'BLEU','flag':true,'maybe':0,'number':-1,'price':12.50,'set':['a','b'],'shapes':{'BLEU':{'Box':{'inner':null,'width':0}},'RED':{'Dot':{}}},'text':'\u00f6\\n\\uD83D\\uDE00'}";
        String empty = "{'at':null,'colour':null,'flag':false,'maybe':null,'number':0,'price':null,'set':[],'shapes':{},'text':null}", once = "{'at':null,'chance':null,'count':0,'notes':['x']}";
        for (String[] call : new String[][] {{"note/k", "{'Echo':{'sample':" + full + "}}", full}, {"note/k", "{'Echo':{'sample':" + empty + "}}", empty}, {"note/k", " { 'Echo' : { 'sample' : { } , 'later' : null } }\n", empty},
                {"note/k", "{'Echo':{}}", "null"}, {"in.box-1_/k", "{'Clear':{}}", "null"}, {"note/k", "{'Run':{'steps':'note x;row r;emit one;emit two full'}}", once}})
            is("the answer to " + call[1], text(quoted(call[2])), text(shards.propose(bytes(call[0]), quoted(call[1]), T).join().data()));
        for (String[] call : new String[][] {{"note/k", "{'Get':{}}", once}, {"note/k", "{'Lines':{'limit':9}}", "['r']"}, {"note/k", "{'Lines':{}}", "[]"}, {"in.box-1_/k", "{'Get':{}}", "'>'"}})
            is("the answer to " + call[1], text(quoted(call[2])), text(shards.read(bytes(call[0]), quoted(call[1]), T).join()));
        is("a null answer", null, shards.read(bytes("note/absent"), quoted("{'Get':{}}"), T).join());
        List<EmittedEvent> events = memory.takeEvents().stream().map(EmittedEvent::new).toList();
        is("events", Stream.of("null,'text':'one'", empty + ",'text':'two'").map(part -> text(quoted("{'@type':'Noted','none':[],'sample':" + part + ",'zero':0}"))).toList(), events.stream().map(event -> text(event.raw().payload())).toList());
        is("a typed event", List.of("note", "k", Optional.of(new Note.Noted("two", 0, List.of(), EMPTY)), Optional.empty()), List.of(events.get(1).kind(), events.get(1).entityId(), events.get(1).as(Note.Noted.class), events.get(1).as(Before.Moved.class)));
        is("typed answers", Arrays.asList(SAMPLE, null), Arrays.asList(notes.call("k", new Note.Echo(SAMPLE)).join(), EntityClient.of(shards, Inbox.class).call("k", new Inbox.Clear()).join()));
        put("once", "id", "note x");
        is("another spelling under a request id", text(quoted(once)), text(shards.propose(bytes("note/once"), "id", quoted("{ 'Run': {'later': null, 'steps': 'note\\u0020x'} }"), T).join().data()));
        for (String bad : List.of("{", "{'Run':{}}", "{'Run':{'steps':1}}", "{'Step':{'steps':'count'}}", "{'Get':{}}")) fails(InvalidRequest.class, () -> shards.propose(bytes("note/k"), quoted(bad), T).join());
        for (String later : List.of("{'Later':{}}", "{'Echo':{'later':1}}", "{'Echo':{'sample':{'colour':'BLUE'}}}")) fails(Unsupported.class, () -> shards.propose(bytes("note/k"), quoted(later), T).join());
        fails(Unsupported.class, () -> shards.propose(bytes("later/k"), quoted("{'Echo':{}}"), T).join());
        for (String key : List.of("note", "note/")) fails(InvalidRequest.class, () -> shards.propose(bytes(key), quoted("{'Echo':{}}"), T).join());
    }

    static void schema() throws IOException {
        Path file = dir.resolve("entities.schema");
        EntitySchema.check(Entities.of(new Before(), new Inbox(), new Shapes()), file);
        is("the schema file", SCHEMA, Files.readString(file));
        Entities next = Entities.of(new After(), new Inbox(), new Shapes());
        AssertionError error = null;
        try { EntitySchema.check(next, file); } catch (AssertionError e) { error = e; }
        List<String> gone = List.of("customer rows memos.txt: String", "customer rows phones.extra: BigDecimal");
        is("the lines that no longer hold, and the file", List.of(gone, true), List.of(SCHEMA.lines().filter(String.valueOf(error)::contains).toList(), SCHEMA.equals(Files.readString(file))));
        Files.write(file, SCHEMA.lines().filter(line -> !gone.contains(line)).toList());
        EntitySchema.check(next, file);
        is("the next file", List.of(next.schema(), true), List.of(Files.readAllLines(file), next.schema().containsAll(List.of("customer state.fax: removed", "customer command Register.email: String"))));
    }
    static final String SCHEMA = """
            customer answer Register.adress: String
            customer answer Register.fax: String
            customer answer Register.level: constant BASIC
            customer answer Register.level: constant GOLT
            customer answer Register.reminders[]: String
            customer answer Register: record
            customer command Register.adress: String
            customer command Register: record
            customer event Moved.adress: String
            customer event Moved: record
            customer message Remind.txt: String
            customer message Remind: record
            customer rows memos.txt: String
            customer rows memos: record
            customer rows phones.extra: BigDecimal
            customer rows phones.nummer: String
            customer rows phones: record
            customer state.adress: String
            customer state.fax: String
            customer state.level: constant BASIC
            customer state.level: constant GOLT
            customer state.reminders[]: String
            customer state: record
            in.box-1_ answer Get: String
            in.box-1_ command Clear: record
            in.box-1_ message Put.text: String
            in.box-1_ message Put: record
            in.box-1_ query Get: record
            in.box-1_ state.text: String
            in.box-1_ state: record
            shapes state.at: Instant
            shapes state.colour: constant BLEU
            shapes state.colour: constant RED
            shapes state.flag: boolean
            shapes state.maybe: Long
            shapes state.number: int
            shapes state.price: BigDecimal
            shapes state.set[]: String
            shapes state.shapes{key}: constant BLEU
            shapes state.shapes{key}: constant RED
            shapes state.shapes{}.Box.inner: recursive
            shapes state.shapes{}.Box.width: int
            shapes state.shapes{}.Box: record
            shapes state.shapes{}.Dot: record
            shapes state.text: String
            shapes state: record
            """;

    /**
     * Stores states with dates and random values, rows, index terms, timers, events, messages, request ids and a rejection, and records of the build Before.
     * Until the round is healed, a timer fails with another behind it, and so does a message. It also makes each change that deletes something.
     */
    static void round(String name) throws Exception {
        broken.add(name);
        for (String id : IDS) expected.put(name + "." + IDS.indexOf(id), put(id, name, script(name, id)).toString());
        fails(Rejected.class, () -> put("k", "no-" + name, "note lost;veto " + name));
        fails(CallFailed.class, () -> put("retried", name, "note " + name + ";fail " + name));
        put("alarm-" + name, "timer one 0 fail " + name + ",note one;timer two 1 note two");
        put("sender", "tell parked " + name + ";tell parked behind");
        for (String id : List.of("careful", "careless")) put(id, "tell nobody " + name);
        for (String id : List.of("edited", "deleted")) put(id, "note " + name + ";row " + name + ";row x;timer x 99999999 note x;index x");
        put("edited", "unrow x;cancel x;unindex x");
        put("deleted", "delete");
        EntityClient.of(shards, Before.class).call(name, "r", new Before.Register("street")).join();
        await("a failed timer", () -> items("note/alarm-" + name, ShardItem.Kind.TIMER).stream().anyMatch(item -> !item.note().isEmpty()));
    }
    static String script(String name, String id) {
        return "note %s;date %1$s;rank rank %d;index all;row %1$s;row empty;timer %1$s 31536000000 note late;emit %1$s;tell to-%d %1$s;tell to-%3$d again;call copy-%3$d note %1$s".formatted(name, IDS.indexOf(id) - 5, IDS.indexOf(id));
    }
    static void heal(List<String> rounds) throws Exception {
        broken.clear();
        for (String round : rounds) await("the timers of round " + round, () -> items("note/alarm-" + round, ShardItem.Kind.TIMER).isEmpty() && items("customer/" + round, ShardItem.Kind.TIMER).size() == 1);
        await("the messages", () -> total(ShardStatus.Hidden::messages) == 0);
    }

    /** The cluster has all that these rounds have stored, and goes on under the build After: hidden rows move, and old timers, messages and events are delivered. */
    static void serves(String history) throws Exception {
        List<String> rounds = List.of(history.split(" "));
        String last = rounds.get(rounds.size() - 1);
        await("settled shards", () -> shards.status(T).join().settled());
        shards.resize(3, T).join();
        is("what waits behind failures", Arrays.asList(null, false), Arrays.asList(read("alarm-" + last), inbox("parked").contains(last)));
        for (String id : IDS) put(id, "emit new;tell to-" + IDS.indexOf(id) + " new");
        refusing = false;
        heal(rounds);
        await("the deliveries", () -> total(hidden -> hidden.events() + hidden.messages() + hidden.messageIds()) == 0);
        List<String> sorted = Stream.concat(rounds.stream(), Stream.of("empty")).sorted().toList();
        for (String id : IDS) {
            for (String round : rounds) is("the stored answer of " + round, expected.get(round + "." + IDS.indexOf(id)), put(id, round, script(round, id)).toString());
            is("state, rows and timers", List.of(expected.get(last + "." + IDS.indexOf(id)), sorted, rounds.size()), List.of(read(id).toString(), lines(id), items("note/" + id, ShardItem.Kind.TIMER).size()));
            is("messages", List.of("> " + history.replace(" ", " again ") + " again new", history), List.of(inbox("to-" + IDS.indexOf(id)), read("copy-" + IDS.indexOf(id)).text()));
            List<EmittedEvent> events = events("note", id);
            is("events", history + " new", events.stream().map(event -> event.as(Note.Noted.class).orElseThrow().text()).collect(Collectors.joining(" ")));
            is("the JSON of a stored event", "{'@type':'Noted','none':[],'sample':null,'text':'first','zero':0}", text(events.get(0).raw().payload()).replace('"', '\''));
            for (int i = 1; i < events.size(); i++) is("an event is covered by an earlier one", false, events.get(i).raw().position().isCoveredBy(events.get(i - 1).raw().position()));
            put(id, "cancel first");
            is("after the cancellation of a stored timer", rounds.size() - 1, items("note/" + id, ShardItem.Kind.TIMER).size());
        }
        var customers = EntityClient.of(shards, After.class).withTimeout(T);
        for (String round : rounds) {
            is("the stored rejection", "no." + round, fails(Rejected.class, () -> put("k", "no-" + round, "note lost;veto " + round)).code());
            put("retried", round, "note " + round + ";fail " + round);
            is("a failed timer, and the one behind it", "one two", read("alarm-" + round).text());
            is("an old answer", new After.Profile(null, "street", After.Level.GOLD, List.of()), customers.call(round, "r", new After.SignUp("street", null)).join());
            is("old names in a state, a timer and a message", new After.Profile("e", "street", After.Level.GOLD, List.of("message", "timer")), customers.call(round, new After.Touch()).join());
            is("old names in an event", List.of(Optional.of(new After.Relocated("street"))), events("customer", round).stream().map(event -> event.as(After.Relocated.class)).toList());
            is("an unknown field stays, and a removed one goes", List.of(List.of(true, false), List.of()), List.of(Stream.of("{\"nummer\":\"10\",\"extra\":1.50}", "fax").map(part -> items("customer/" + round, ShardItem.Kind.ROW).stream().anyMatch(row -> text(row.start()).contains(part))).toList(), items("customer/" + round, ShardItem.Kind.TIMER)));
            fails(Unsupported.class, () -> customers.query(round, new After.ReadMemo()).join());
        }
        fails(RequestIdReused.class, () -> put("k", "first", "note other"));
        is("failed calls, parked messages and a skipped timer", List.of(history, "> " + history.replace(" ", " behind ") + " behind", "two"), List.of(read("retried").text(), inbox("parked"), read("skipping").text()));
        is("returned messages", List.of(rounds.stream().map(round -> "nobody<unknown<" + round).toList(), rounds.size()), List.of(read("careful").notes(), items("note/careless", ShardItem.Kind.RETURNED).size()));
        is("what was deleted", Arrays.asList(rounds, List.of(), List.of(), null, List.of(), List.of()), Arrays.asList(lines("edited"), items("note/edited", ShardItem.Kind.TIMER), found("x"), read("deleted"), lines("deleted"), items("note/deleted", ShardItem.Kind.TIMER)));
        is("searches", List.of(IDS, Set.copyOf(IDS), reversed(IDS.subList(3, 7))), List.of(found("rank"), Set.copyOf(found("all")), keys(notes.search("rank", Note.Get.class).descending().from(SortKey.of(-2)).before(SortKey.of(2)).stream(GET))));
        is("order by date", IDS.stream().map(id -> read(id).at()).sorted().toList(), notes.search(last, Note.Get.class).from(SortKey.of(read("\0").at())).stream(GET).map(match -> match.answer().at()).toList());
        is("an export", Stream.concat(IntStream.range(0, IDS.size()).mapToObj(i -> "to-" + i), Stream.of("parked")).sorted().toList(), keys(EntityClient.of(shards, Inbox.class).export(new Inbox.Get())).stream().sorted().toList());
        consistent();
    }

    static void checkCrashed() throws Exception {
        for (int code : List.of(0, 1)) tool(code, "recover --withdraw --settings @crashed/a.properties", "");
        broken.add("third");
        open("crashed", "abc", AFTER);
        is("the cluster after the withdrawal", expected.get("cluster"), servers.get("a").clusterId().orElseThrow().toString());
        consistent();
        is("the stored cursor", reversed(IDS.subList(2, IDS.size() - 3)), keys(notes.search("rank", Note.Get.class).descending().from(SortKey.of(-3)).after(expected.getProperty("cursor")).stream(GET)));
        servesStored("first second third");
        await("the stored timer", () -> read("woken") != null);
    }
    static void checkBackup() throws Exception {
        is("a consistent cut", true, Backup.verify(dir.resolve("backup"), QUIET).isConsistentCut());
        configure("copy", "ab", "");
        for (String id : ids("ab")) StoppedServer.restore(settings("copy", id), dir.resolve("backup"), QUIET);
        broken.add("second");
        open("copy", "ab", AFTER);
        servesStored("first second");
    }
    static void servesStored(String history) throws Exception {
        serves(history);
        is("messages that had arrived apply once", read("payer").count(), read("bank").count());
        for (String id : IDS) {
            List<String> seen = events("note", id).stream().map(event -> event.raw().id()).toList();
            is("the ids of stored events", List.of(expected.getProperty("events." + IDS.indexOf(id)).split(" ")).subList(0, seen.size() - 1), seen.subList(0, seen.size() - 1));
        }
    }

    /** Appends its commands. On c, it gets "differ" wrong. */
    static class Plain implements StateMachine {
        final String server;
        String all = "";
        Plain(String server) { this.server = server; }
        public Result update(io.flotilla.statemachine.Command command) { all += text(command.copyBytes()).replace("differ", server.equals("c") ? "?" : "!"); return Result.of(0); }
        public Object lookup(Object query) { return bytes(query == StateHash.QUERY ? "" + all.hashCode() : all); }
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException { out.write(bytes(all)); }
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException { all = text(in.readAllBytes()); }
    }
    static StateMachineFactory plain(String server) { return StateMachineFactory.inMemory((group, replica) -> new Plain(server)); }
    static final GroupCodec<String, String, String> TEXTS = JsonCodecs.group(String.class, String.class, String.class);
    /** A command names a key, to which it sends a message that is rejected. Only for the key "refund" does the rejection write. */
    static class Rejecting extends TypedPartitionMachine<String, String, String> {
        Rejecting() { super(TEXTS); }
        @Override protected String apply(String to, Partition partition) { if (partition.sender() != null) throw new ArithmeticException("on purpose"); send(partition, to, "x"); return ""; }
        @Override protected String rejectAndCompensate(String command, Exception failure, Partition partition) { if (partition.keyText().equals("refund")) partition.put(NONE, bytes(query("", partition) + "x")); return ""; }
        @Override protected String query(String query, PartitionReader partition) { return Objects.requireNonNullElse(text(partition.get(NONE)), ""); }
    }
    static void reject(int times) throws Exception {
        for (String to : List.of("nobody", "refund")) TypedShards.of(shards, TEXTS).propose("k", to, T).join();
        await("the messages", () -> total(hidden -> hidden.messages() + hidden.messageIds()) == 0);
        is("returned and refunded", List.of(times, "x".repeat(times)), List.of(items("k", ShardItem.Kind.RETURNED).size(), TypedShards.of(shards, TEXTS).read("refund", "", T).join()));
        await("the count of rejected messages", () -> ids("abc").stream().mapToDouble(id -> meter(id, "shards_messages_rejected")).sum() == times);
    }
    static boolean reportsDifference() { return ids("abc").stream().anyMatch(id -> meter(id, "server_differing_groups") == 1); }
    static void checkAudited() throws Exception {
        configure("audited", "abc", "check.interval = 0s"); // so only the file knows the difference
        open("audited", "abc", null);
        is("the stored difference", List.of(true, true), List.of(reportsDifference(), again(() -> admin.status(T)).toString().contains("flotilla rebuild c 1")));
        reject(2);
        is("the replicas", List.of(List.of("c"), List.of()), List.of(again(() -> admin.check(1, T)).divergent(), again(() -> admin.check(shards.status(T).join().groups().get(0).id(), T)).divergent()));
    }
    static void checkSplit() throws Exception {
        open("split", "ab", null);
        is("the kept side", List.of(expected.get("plan"), "both a", "both "), List.of(servers.get("b").clusterId().orElseThrow().toString(), text(again(() -> client.query(1, NONE, T).join())), text(again(() -> client.query(2, NONE, T).join()))));
        fails(GroupDestroyed.class, () -> servers.get("a").createGroup(3, T).join());
        consistent();
    }

    static void startBare(String ids, long group, String members) {
        Map<Long, String> founders = ids(members).stream().collect(Collectors.toMap(id -> id.charAt(0) - 96L, id -> id));
        for (String id : ids(ids)) hosts.computeIfAbsent(id, absent -> NodeHost.open(NodeHostConfig.builder("founders", id, dir.resolve("founders/" + id), LmdbLogDb.factory(), NettyTransport.factory(NettyTransportConfig.loopback()))
                .listenAddress(address(id)).addresses(ids("abc").stream().collect(Collectors.toMap(each -> each, Released::address))).build())).startReplica(GroupConfig.founding(group, id.charAt(0) - 96, founders), plain(id));
    }
    static void checkFounders() throws Exception {
        for (long group : List.of(1L, 2L, 3L)) startBare("bc", group, "abc");
        is("an old and a new group without a", List.of("old", ""), List.of(text(hosts.get("b").query(2, NONE, T).join()), text(hosts.get("b").query(3, NONE, T).join())));
        fails(FlotillaException.class, () -> hosts.get("b").propose(1, bytes("second group"), Duration.ofSeconds(5)).join());
        startBare("a", 1, "a");
        is("the group of a", "old", text(hosts.get("a").query(1, NONE, T).join()));
    }

    static void start(String cluster, String ids) {
        for (String id : ids(ids)) {
            ServerSettings settings = settings(cluster, id);
            stores.put(id, new RocksDbStores(settings.stateDirectory(), 32 << 20));
            services.put(id, (build == null ? ShardService.builder(stores.get(id), Rejecting::new).groups(1) : ShardService.builder(stores.get(id), build).groups(2)).sink(SINK).build());
            var server = ClusterServer.builder(settings, new ReplicaResolver() {
                public StateMachineFactory factory(long group) { return plain(id); }
                public GroupConfig settings(GroupConfig defaults) { return id.equals("c") ? defaults.withRetainLogBytes(16 << 20) : defaults; }
            }).groups(build == null ? 2 : 0);
            servers.put(id, (cluster.equals("split") ? server : server.extension(new ShardServer(services.get(id), (request, key) -> {}))).start());
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", cluster, "FLOTILLA_SEEDS", address("a") + "," + address("b")));
        }
    }
    static final EventSink SINK = EmittedEvent.sink(event -> { if (refusing) throw new IOException("on purpose"); accepted.putIfAbsent(event.raw().id(), event); });
    static void configure(String cluster, String ids, String more) throws IOException {
        for (String id : ids(ids)) Files.writeString(Files.createDirectories(dir.resolve(cluster)).resolve(id + ".properties"), "deployment = %s\nid = %s\ndirectory = %2$s\nlisten = %s\nmonitor.listen = 127.0.0.1:%d\ninitial.members = %s\nbootstrap = manual\n%s\n"
                .formatted(cluster, id, address(id), port(id) + 10, ids(ids).stream().map(each -> each + "=" + address(each)).collect(Collectors.joining(", ")), more));
    }
    static void found(String cluster, String ids, Entities entities) throws Exception {
        configure(cluster, ids, cluster.equals("audited") ? "check.interval = 1s" : "");
        build = entities;
        start(cluster, ids);
        tool(0, "init --timeout=2m", "");
        open(cluster, "", entities);
        until(0, "status --wait", "");
    }
    /** Without entities, the servers run plain groups. */
    static void open(String cluster, String ids, Entities entities) {
        build = entities;
        start(cluster, ids);
        servers.values().forEach(server -> server.ready(T).join());
        admin = ClusterAdmin.of(client = ClusterClient.connect(ClientEnvironment.load(environment).build()));
        notes = EntityClient.of(shards = Shards.of(client).withRetention(MONTH), Note.class).withTimeout(T);
    }
    static InMemoryShards use(InMemoryShards memory) { notes = EntityClient.of(shards = memory.shards(), Note.class); return memory; }
    static ServerSettings settings(String cluster, String id) { return ServerSettings.load(dir.resolve(cluster + "/" + id + ".properties"), ""); }
    static void stop(String ids) { ids(ids).stream().map(id -> CompletableFuture.runAsync(() -> { servers.remove(id).close(); stores.remove(id).close(); }, task -> new Thread(task).start())).toList().forEach(CompletableFuture::join); }
    static void close() { if (client != null) client.close(); stop(String.join("", servers.keySet())); hosts.values().forEach(NodeHost::close); hosts.clear(); }
    static List<String> ids(String letters) { return letters.chars().mapToObj(Character::toString).toList(); }
    static int port(String id) { return 27820 + id.charAt(0) - 'a'; }
    static String address(String id) { return "127.0.0.1:" + port(id); }
    static double meter(String id, String name) {
        try (InputStream in = URI.create("http://127.0.0.1:" + (port(id) + 10) + "/metrics").toURL().openConnection(java.net.Proxy.NO_PROXY).getInputStream()) {
            Matcher line = Pattern.compile("(?m)^flotilla_" + name + "(?:\\{.*})? (\\S+)").matcher(text(in.readAllBytes()));
            is("meter " + name, true, line.find());
            return Double.parseDouble(line.group(1));
        } catch (IOException e) { throw new UncheckedIOException(e); }
    }

    static final Note.Get GET = new Note.Get();
    static Note.State put(String id, String steps) { return notes.call(id, new Note.Run(steps)).join(); }
    static Note.State put(String id, String requestId, String steps) { return notes.call(id, requestId, new Note.Run(steps)).join(); }
    static Note.State read(String id) { return notes.query(id, GET).join(); }
    static List<String> lines(String id) { return notes.query(id, new Note.Lines(null, Rows.MAX_LIMIT)).join(); }
    static String inbox(String id) { return EntityClient.of(shards, Inbox.class).withTimeout(T).query(id, new Inbox.Get()).join(); }
    static List<String> found(String term) { return keys(notes.search(term, Note.Lines.class).limit(4).stream(new Note.Lines(null, 0))); }
    static <R> List<String> keys(Stream<MatchPage.Match<R>> matches) { try (matches) { return matches.map(MatchPage.Match::keyText).toList(); } }
    static List<EmittedEvent> events(String kind, String id) { return List.copyOf(accepted.values()).stream().filter(event -> event.kind().equals(kind) && event.entityId().equals(id)).toList(); }
    static List<ShardItem> items(String key, ShardItem.Kind kind) { return ShardInspector.of(client, ShardScheduler.SYSTEM).key(bytes(key), null, 1000, T).join().items().stream().filter(item -> item.kind() == kind).toList(); }
    static List<String> plus(List<String> list, String more) { return Stream.concat(list.stream(), Stream.of(more)).toList(); }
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
            json(); schema();
            Path sample = Files.createDirectories(Path.of(args[1]).toAbsolutePath()), values = sample.resolve("expected.properties");
            copy(sample, dir);
            if (Files.exists(values)) expected.load(new ByteArrayInputStream(Files.readAllBytes(values)));
            for (String part : args.length == 3 ? List.of(args[2]) : List.of("crashed", "backup", "audited", "split", "founders")) {
                refusing = true;
                accepted.clear();
                broken.clear();
                switch (mode = args[0] + " " + part) {
                    case "check crashed" -> checkCrashed();
                    case "check backup" -> checkBackup();
                    case "check audited" -> checkAudited();
                    case "check split" -> checkSplit();
                    case "check founders" -> checkFounders();
                    default -> throw new IllegalArgumentException("no such part");
                }
                close();
            }
        } catch (Throwable e) { e.printStackTrace(System.out); verdict = "WRONG: " + mode + ": " + e.toString().replace('\n', ' '); close(); }
        delete(dir);
        System.out.println(verdict);
        System.exit(verdict.startsWith("right:") ? 0 : 1);
    }
}
