import static java.nio.charset.StandardCharsets.*;

import io.flotilla.*;
import io.flotilla.FlotillaException.*;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.*;
import io.flotilla.entities.*;
import io.flotilla.entities.Command;
import io.flotilla.entities.Event;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.model.GroupFeatures;
import io.flotilla.rocksdb.*;
import io.flotilla.server.*;
import io.flotilla.shards.*;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import io.flotilla.shards.testkit.EntitySchema;
import io.flotilla.statemachine.*;
import io.flotilla.transport.*;
import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.regex.*;
import java.util.stream.*;

/**
 * Checks the data of release 24791eb7 (0.11.0), on a copy. The last line starts with "right:" or "WRONG:".
 * Arguments: write DIR [PART], or check DIR [PART].
 * "write" pauses its own process in the middle of an install, and looks into files, so it is meant for 0.11 only. It runs the build Booking, and "check" the build Mended.
 * Hosts a to d listen on 127.0.0.1:27920 to 27923, and the servers' monitors ten ports higher; the data records these addresses. Each PART is a directory in DIR:
 * <pre>
 * shared    bare hosts a, b and c with all groups in one database each, copied at one instant; see writeShared(). b is in the middle of an install, and has not yet deleted
 *           the rows of a destroyed group. c has its store from after the first round, so it has the second only in its log. Beside them are two exports
 * crashed   servers a, b and c with entities in format 5, and a plain group in a shared store; see round(). They were copied while they ran.
 *           c has its state from after the first round, so it has the replies and the returns of the other two only in its log
 * backup    of that cluster, in the second round. It is written with "crashed"
 * </pre>
 * DIR/expected.properties has what differs from one "write" to the next: a deadline, a hash and the ids of events.
 */
public class Released {
    static final Duration T = Duration.ofSeconds(120), MONTH = Duration.ofDays(30);
    static final Consumer<String> QUIET = line -> {};
    static final List<String> IDS = List.of("\0", "a/b", "k", "id-3", "id-4", "id-5", "\u00f6".repeat(123), "\ud83d\ude00");
    static final Map<String, ClusterServer> servers = new ConcurrentSkipListMap<>();
    static final Map<String, NodeHost> hosts = new ConcurrentSkipListMap<>();
    static final Map<String, RocksDbStores> stores = new ConcurrentHashMap<>();
    static final Map<String, SharedRocksDb> shared = new ConcurrentHashMap<>();
    static final Map<String, String> environment = new HashMap<>();
    /** The rounds whose handlers fail. */
    static final Set<String> broken = ConcurrentHashMap.newKeySet();
    /** By id, what the event handlers have done, in the order of their first success. */
    static final Map<String, List<String>> handled = Collections.synchronizedMap(new LinkedHashMap<>());
    static final Properties expected = new Properties();
    static final CountDownLatch entered = new CountDownLatch(1), released = new CountDownLatch(1);
    static Path dir;
    static ClusterClient client;
    static ClusterAdmin admin;
    static Shards shards;
    static EntityClient<Booking> bookings;

    static final long ROWS = 1, ALARM = 2, SOON = 3, DESTROYED = 4, REJOINED = 5, INSTALLING = 6, DROPPED = 7, UNUSED = 8, FRESH = 9, COPY = 100, YEAR_MS = 365 * 86_400_000L;
    static final List<Long> SMALL = LongStream.range(10, 26).boxed().toList();
    static final HexFormat HEX = HexFormat.of();
    /** Some keys resemble the store's own. The second round replaces, deletes and adds rows. */
    static final String FIRST = "put  nothing;put 00 zero;put 0063 c;put 0064 d;put 01 one;put 0100 ;put 7a01 x;put 7a02 y;put ff high;put ffff higher;note first", SECOND = "put 00 new;delete 01;clear 7a;fill 2;note second";
    static final String AFTER_FIRST = "=nothing 00=zero 0063=c 0064=d 01=one 0100= 68=first 7a01=x 7a02=y ff=high ffff=higher", AFTER_SECOND = "=nothing 00=new 0063=c 0064=d 0100= 68=first+second f00000=40000 f00001=40000 ff=high ffff=higher";

    /** Runs scripts. The row 68 shows the order of its notes, and any repetition. The row 74 has the deadline. */
    static class Table implements RocksDbStateMachine.Timed {
        static final byte[] NOTES = {0x68}, DEADLINE = {0x74};
        public Result update(io.flotilla.statemachine.Command command, WriteView store) {
            for (String step : text(command.copyBytes()).split(";")) {
                String[] words = step.split(" ", -1);
                switch (words[0]) {
                    case "put" -> store.put(HEX.parseHex(words[1]), bytes(words[2]));
                    case "delete" -> store.delete(HEX.parseHex(words[1]));
                    case "clear" -> store.deleteRange(HEX.parseHex(words[1]), ReadView.prefixEnd(HEX.parseHex(words[1])), 1000);
                    case "fill" -> { for (int i = 0; i < Integer.parseInt(words[1]); i++) store.put(new byte[] {-16, (byte) (i >> 8), (byte) i}, new byte[40_000]); }
                    case "alarm" -> store.put(DEADLINE, bytes("" + (command.timeMs() + Long.parseLong(words[1]))));
                    case "hasten" -> { note(store, command.timeMs() + YEAR_MS >= nextDeadlineMs(store) ? "later" : "earlier"); store.put(DEADLINE, bytes("" + (command.timeMs() + 100))); }
                    case "count" -> { long count = Long.parseLong(Objects.requireNonNullElse(text(store.get(NOTES)), "0")) + 1; store.put(NOTES, bytes("" + count)); return Result.of(count); }
                    default -> note(store, words[1]);
                }
            }
            return Result.NONE;
        }
        static void note(WriteView store, String note) { store.put(NOTES, bytes(store.get(NOTES) == null ? note : text(store.get(NOTES)) + "+" + note)); }
        /** Lists all rows, and so would show those of another group. */
        public Object lookup(Object query, ReadView store) {
            List<String> forward = new ArrayList<>(), backward = new ArrayList<>();
            store.scan(new byte[0], null, (key, value) -> forward.add(show(key, value)));
            store.scanBackward(new byte[0], null, (key, value) -> backward.add(show(key, value)));
            Collections.reverse(backward);
            return bytes(String.join(" ", forward) + (forward.equals(backward) ? "" : ", but backward " + backward));
        }
        static String show(byte[] key, byte[] value) { return HEX.formatHex(key) + "=" + (value.length > 99 && Arrays.equals(value, new byte[value.length]) ? value.length : text(value)); }
        public long nextDeadlineMs(ReadView store) { return store.get(DEADLINE) == null ? TimedStateMachine.NO_DEADLINE : Long.parseLong(text(store.get(DEADLINE))); }
        public void onTimer(io.flotilla.statemachine.Command timer, WriteView store) { if (timer.timeMs() >= nextDeadlineMs(store)) { store.delete(DEADLINE); note(store, "fired"); } }
    }
    static String filled(int rows) { return IntStream.range(0, rows).mapToObj("f0%04x=40000"::formatted).collect(Collectors.joining(" ")); }

    static void writeShared(Path target) throws Exception {
        openHosts("shared", "abc");
        for (long group : all(ROWS, ALARM, SOON, DESTROYED, UNUSED)) foundGroup(group, "abc");
        foundGroup(REJOINED, "ac");
        foundGroup(INSTALLING, "a");
        foundGroup(DROPPED, "ab");
        for (long group : List.of(ROWS, DESTROYED, REJOINED, DROPPED)) run(group, FIRST);
        for (long group : SMALL) run(group, "put 00 " + group + ";note first");
        run(ALARM, "alarm " + YEAR_MS);
        run(SOON, "note first");
        run(INSTALLING, "fill 600");
        expected.put("alarm", rows("a", ALARM));
        for (long group : List.of(ROWS, ALARM)) host("a").exportSnapshot(group, dir.resolve("shared/" + group + ".snapshot"));
        host("a").groups().destroy(DESTROYED, T).join();
        host("a").groups().removeMember(REJOINED, "c", T).join();
        await("the deletions", () -> !has("c", REJOINED) && !has("c", DESTROYED));
        for (long group : List.of(REJOINED, INSTALLING)) await("a compaction", () -> host("a").snapshot(group, T).join() != null && host("a").info(group).firstIndex() > 1);
        host("a").addMember(REJOINED, "c", "", T).join();
        Map<Long, Long> applied = new TreeMap<>();
        for (long group : all(ROWS, ALARM, SOON, REJOINED)) { rows("c", group); applied.put(group, host("c").info(group).appliedIndex()); }
        closeHosts("c");
        copy(dir.resolve("shared/c/state"), dir.resolve("early-store"));
        openHosts("shared", "c");
        SessionCommand once = host("a").sessions().prepare(ROWS, bytes(SECOND), T).join();
        Files.write(dir.resolve("shared/once.command"), once.toBytes());
        host("a").propose(once, T).join();
        run(REJOINED, SECOND);
        for (long group : SMALL) run(group, "note second");
        expected.put("hash", host("a").groups().checkConsistency(ROWS, T).join().hashes().get("a"));
        run(SOON, "alarm 6000");
        for (long group : applied.keySet()) rows("c", group);
        // The copy is taken while this process stands still, as soon as b has written a part of the rows.
        Process copier = new ProcessBuilder("sh", "-c", "read go; kill -STOP $0; cp -r \"$1\" \"$2\"; kill -CONT $0", "" + ProcessHandle.current().pid(), "" + dir.resolve("shared"), "" + target.resolve("shared")).start();
        host("a").groups().destroy(DROPPED, T).join();
        await("the deletion", () -> !has("b", DROPPED));
        File log = Files.walk(dir.resolve("shared/b/state")).filter(file -> file.toString().endsWith(".log")).max(Comparator.naturalOrder()).orElseThrow().toFile();
        long before = log.length();
        host("a").addMember(INSTALLING, "b", "", T);
        for (long end = System.nanoTime() + T.toNanos(); log.length() < before + 600_000; Thread.sleep(1)) is("the install in time", true, System.nanoTime() < end);
        copier.getOutputStream().close();
        is("the copy", 0, copier.waitFor());
        // As after a crash before RocksDB has synced. c retains its log for this.
        delete(target.resolve("shared/c/state"));
        copy(dir.resolve("early-store"), target.resolve("shared/c/state"));
        for (long group : applied.keySet()) is("the log of c continues its state", true, host("c").info(group).firstIndex() <= applied.get(group) + 1);
        try (var db = org.rocksdb.RocksDB.openReadOnly(target.resolve(dir.relativize(log.toPath().getParent())).toString()); var cursor = db.newIterator()) {
            Map<String, Integer> dead = new TreeMap<>();
            String all = "";
            for (cursor.seekToFirst(); cursor.isValid(); cursor.next()) {
                String key = HEX.formatHex(cursor.key());
                if (key.startsWith("0064")) dead.put(key.substring(4), 0); else if (key.startsWith("01")) dead.computeIfPresent(key.substring(2, 18), (copy, rows) -> rows + 1);
                if (key.startsWith("01")) all += text(cursor.value()).contains("fired") ? "fired" : "";
            }
            System.out.println("the rows of the dead copies on b: " + dead);
            is("a destroyed group, a part of an install, and a pending timer; write again", true, dead.containsValue(11) && dead.values().stream().anyMatch(rows -> rows > 11 && rows < 600) && all.isEmpty());
        }
    }

    static void checkShared() throws Exception {
        for (String id : ids("abc")) try (StoppedHost stopped = StoppedHost.open(config("shared", id))) { for (long group : List.of(ROWS, ALARM, UNUSED)) stopped.verify(group); }
        openHosts("shared", "abcd");
        for (String id : ids("abc")) {
            is("rows, a deadline and an unused group on " + id, List.of(AFTER_SECOND, expected.get("alarm"), ""), List.of(rows(id, ROWS), rows(id, ALARM), rows(id, UNUSED)));
            for (long group : SMALL) is("a small group on " + id, "00=" + group + " 68=first+second", rows(id, group));
            is("destroyed groups on " + id, List.of(false, false), List.of(has(id, DESTROYED), has(id, DROPPED)));
        }
        is("a replica that has left and returned, and an interrupted install", List.of(AFTER_SECOND, filled(600)), List.of(rows("c", REJOINED), rows("b", INSTALLING)));
        Object hash = expected.get("hash"); // hosts of two releases compare these during an upgrade
        is("state hashes", Map.of("a", hash, "b", hash, "c", hash), again(() -> host("a").groups().checkConsistency(ROWS, T).join().hashes()));
        Throwable failure = host("b").propose(SessionCommand.fromBytes(Files.readAllBytes(dir.resolve("shared/once.command"))), T).handle((result, e) -> e).join();
        if (!(failure instanceof ResultUnavailable)) is("a duplicate", null, failure);
        foundGroup(FRESH, "abc");
        run(FRESH, "note fresh");
        for (String id : ids("abc")) is("a new group has no rows of an old one", "68=fresh", rows(id, FRESH));
        host("a").addMember(ROWS, "d", "", T).join();
        for (long group : List.of(ROWS, ALARM)) host("d").groups().importSnapshot(GroupConfig.founding(COPY + group, 1, Map.of(1L, "d")), dir.resolve("shared/" + group + ".snapshot"), tables("d"));
        is("a new member, and the exports", List.of(AFTER_SECOND, AFTER_FIRST, expected.get("alarm")), List.of(rows("d", ROWS), rows("d", COPY + ROWS), rows("d", COPY + ALARM)));
        run(ALARM, "hasten");
        host("d").sessions().propose(COPY + ALARM, bytes("hasten"), T).join();
        for (long group : List.of(ALARM, COPY + ALARM, SOON)) await("the timer of group " + group, () -> rows(group > COPY ? "d" : "c", group).contains("fired"));
        is("each timer fires once, and time does not run back", List.of("68=later+fired", "68=later+fired", "68=first+fired"), List.of(rows("c", ALARM), rows("d", COPY + ALARM), rows("b", SOON)));
        // The deletion of the dead rows has begun, and must spare the others.
        host("a").groups().destroy(SMALL.get(0), T).join();
        Thread.sleep(3000);
        closeHosts("b");
        openHosts("shared", "b");
        is("after a further start", List.of(AFTER_SECOND, filled(600), "00=11 68=first+second"), List.of(rows("b", ROWS), rows("b", INSTALLING), rows("b", SMALL.get(1))));
        closeHosts("abcd");
        delete(dir.resolve("shared/a/log"));
        fails(FlotillaException.class, () -> NodeHost.open(config("shared", "a")).close());
    }

    record Placed(String text, List<Integer> seats) implements Event {}

    /** Runs scripts. Its notes show the order of its calls, and any repetition. */
    @Kind("booking") @Emits(Placed.class) static class Booking extends Entity<Booking.State> {
        record State(List<String> notes) { String text() { return String.join(" ", notes); } }
        record Run(String steps) implements Command<State> {}
        record Step(String steps) implements Message {}
        record Paid(String text, String payment) implements Message {}
        record Get() implements Query<State> {}
        record Charge(String text) implements Event {}
        record Mail(String text) implements Event {}
        record Odd(String text) implements Event {}

        State on(Run run, Context<State> booking) {
            for (String step : run.steps.split(";")) {
                String[] words = step.split(" ", 3);
                switch (words[0]) {
                    case "note" -> note(booking, words[1]);
                    case "charge" -> booking.emit(new Charge(words[1]));
                    case "place" -> booking.emit(new Placed(words[1], List.of(2, 1, 2)));
                    case "mail" -> booking.emit(new Mail(words[1]));
                    case "odd" -> booking.emit(new Odd(words[1]));
                    case "take" -> booking.send(Seat.class, words[1], new Seat.Take(words[2]));
                    case "hold" -> booking.send(Seat.class, words[1], new Seat.Hold(words[2]));
                    case "timer" -> booking.setTimer(words[1], new Step(words[2]), Duration.ZERO);
                    case "veto" -> throw new Rejected("no." + words[1], "on purpose");
                    case "block" -> { entered.countDown(); try { released.await(); } catch (InterruptedException e) { throw new IllegalStateException(e); } }
                    default -> failIf(words[1]);
                }
            }
            return booking.state();
        }
        void on(Step step, Context<State> booking) { on(new Run(step.steps), booking); }
        void on(Paid paid, Context<State> booking) {
            failIf(paid.text);
            if (paid.text.equals("unwanted")) throw new Rejected("expired");
            note(booking, paid.text + "@" + paid.payment);
        }
        void on(Returned<Seat.Hold> returned, Context<State> booking) { throw new Rejected("picky"); }
        void onUnwanted(Returned<Paid> returned, Context<State> booking) { note(booking, "refund<" + returned.code()); }
        State on(Get get, View<State> booking) { return booking.state(); }
        static void note(Context<State> booking, String note) { booking.set(new State(Stream.concat(booking.state().notes.stream(), Stream.of(note)).toList())); }
    }
    /** The next build. It has a handler for a returned Take, and no longer rejects a returned Hold. */
    @Kind("booking") static class Mended extends Booking {
        void onSeatGone(Returned<Seat.Take> returned, Context<State> booking) { note(booking, returned.id() + "<" + returned.code() + "<" + returned.message().text); }
        @Override void on(Returned<Seat.Hold> returned, Context<State> booking) { note(booking, "again"); }
    }
    @Kind("seat") static class Seat extends Entity<Seat.State> {
        static final State INITIAL = new State(new ArrayList<>(List.of(">")));
        record State(List<String> texts) {}
        record Take(String text) implements Message {}
        record Hold(String text) implements Message {}
        record Announce() implements Command<Void> {}
        record Get() implements Query<String> {}
        record Charge(int cents) implements Event {} // has the name of another kind's event
        @Override protected State initialState() { return INITIAL; }
        void on(Take take, Context<State> seat) {
            if (seat.id().equals("gone")) throw new Rejected("taken");
            if (seat.id().equals("parked")) failIf(take.text);
            seat.set(new State(Stream.concat(seat.state().texts.stream(), Stream.of(take.text)).toList()));
        }
        void on(Hold hold, Context<State> seat) { throw new Rejected("closed"); }
        void on(Announce announce, Context<State> seat) { seat.state().texts.add("changed"); seat.emit(new Charge(5)); }
        String on(Get get, View<State> seat) { return String.join(" ", seat.state().texts); }
    }
    static final Entities BEFORE = Entities.of(new Booking(), new Seat()), AFTER = Entities.of(new Mended(), new Seat());
    static void failIf(String round) { if (broken.contains(round)) throw new IllegalStateException("on purpose"); }
    /** Only those of the next build know Odd. A charge fails while the round that follows its "late-" is broken. */
    static EventHandlers handlers(Entities build) {
        EventHandlers.Builder handlers = EventHandlers.builder().concurrency(8).ignore(Booking.Mail.class)
                .reply(Booking.Charge.class, (charge, event) -> { if (charge.text.startsWith("late-")) failIf(charge.text.substring(5)); return new Booking.Paid(done(event, "charge:" + charge.text, charge.text), event.id()); })
                .on(Placed.class, (placed, event) -> done(event, "place:" + placed.text + (placed.seats.equals(List.of(2, 1, 2)) ? "" : "?"), null))
                .on(Seat.Charge.class, (charge, event) -> done(event, "cents:" + charge.cents, null));
        return (build == AFTER ? handlers.on(Booking.Odd.class, (odd, event) -> done(event, "odd:" + odd.text, null)) : handlers).build();
    }
    static String done(EmittedEvent event, String what, String answer) { handled.putIfAbsent(event.id(), List.of(event.entityId(), what)); return answer; }

    record Item(List<String> tags, Set<String> marks) {}
    record Line(List<Integer> sizes) {}
    @Kind("cart") @Emits(Placed.class) static class Cart extends Entity<Cart.State> {
        record State(List<Item> items, Set<String> coupons, Map<String, List<Long>> history, List<List<String>> grid, Optional<List<String>> wishes) {}
        record Add(List<String> names) implements Command<List<Long>> {}
        static final Rows<Line> LINES = Rows.of("lines", Line.class);
        List<Long> on(Add add, Context<State> cart) { return List.of(); }
    }
    @Kind("bag") static class WithList extends Entity<WithList.State> { record State(List<String> items) {} }
    @Kind("bag") static class WithSet extends Entity<WithSet.State> { record State(Set<String> items) {} }

    static void schema() throws IOException {
        Path file = dir.resolve("entities.schema"), lists = dir.resolve("entities.schema.lists");
        Entities first = Entities.of(new Cart(), new WithList()), next = Entities.of(new Cart(), new WithSet());
        EntitySchema.check(first, file);
        is("the schema's files", List.of(SCHEMA, LISTS, LISTS.lines().toList()), List.of(Files.readString(file), Files.readString(lists), first.schemaLists()));
        AssertionError error = null;
        try { EntitySchema.check(next, file); } catch (AssertionError e) { error = e; }
        is("a list that has become a set, and the file", List.of(true, LISTS), List.of(String.valueOf(error).contains("bag state.items"), Files.readString(lists)));
        Files.writeString(lists, LISTS.replace("bag state.items\n", ""));
        EntitySchema.check(next, file);
        EntitySchema.check(first, file);
        is("the files after a set has become a list", List.of(SCHEMA, LISTS), List.of(Files.readString(file), Files.readString(lists)));
    }
    static final String LISTS = """
            bag state.items
            cart answer Add
            cart command Add.names
            cart event Placed.seats
            cart rows lines.sizes
            cart state.grid
            cart state.grid[]
            cart state.history{}
            cart state.items
            cart state.items[].tags
            cart state.wishes
            """, SCHEMA = """
            bag state.items[]: String
            bag state: record
            cart answer Add[]: Long
            cart command Add.names[]: String
            cart command Add: record
            cart event Placed.seats[]: Integer
            cart event Placed.text: String
            cart event Placed: record
            cart rows lines.sizes[]: Integer
            cart rows lines: record
            cart state.coupons[]: String
            cart state.grid[][]: String
            cart state.history{key}: String
            cart state.history{}[]: Long
            cart state.items[].marks[]: String
            cart state.items[].tags[]: String
            cart state.items[]: record
            cart state.wishes[]: String
            cart state: record
            """;

    /**
     * Until the round is healed, each id has a reply that waits, and events behind a charge that fails. It also stores events without a handler, returned messages without a handler
     * and with one that rejects them, a rejection, a timer that fails, and a row in the plain group. It skips a message that fails.
     */
    static void round(String name) throws Exception {
        broken.addAll(List.of(name, "hopeless"));
        for (String id : IDS) put(id, name, script(name));
        fails(Rejected.class, () -> put("k", "no-" + name, "veto " + name));
        put("odd", "odd " + name);
        put("hopeful", "take gone " + name);
        put("picky", "hold gone " + name);
        put("alarm-" + name, "timer t fail hopeless");
        put("sender", "take parked hopeless;take parked " + name + "-behind");
        client.sessions().propose(1, bytes("note " + name), T).join();
        await("a failed message", () -> items("booking/sender", ShardItem.Kind.MESSAGE).stream().anyMatch(item -> !item.note().isEmpty()));
        tool(0, "events --force --timeout=2m --skip=" + text(items("booking/sender", ShardItem.Kind.MESSAGE).get(0).name()), "key=booking/sender");
        for (String id : IDS) {
            await("a reply", () -> items("booking/" + id, ShardItem.Kind.MESSAGE).size() == 1 && items("booking/" + id, ShardItem.Kind.EVENT).size() == 3);
            expected.put(name + "." + IDS.indexOf(id), text(items("booking/" + id, ShardItem.Kind.EVENT).get(0).name()));
        }
        for (String id : List.of("hopeful", "picky")) await("a return", () -> items("booking/" + id, ShardItem.Kind.MESSAGE).isEmpty());
        await("the message behind the skipped one", () -> seat("parked").endsWith(name + "-behind"));
    }
    static String script(String name) { return "charge %s;place %1$s;charge late-%1$s;mail %1$s;place last-%1$s".formatted(name); }
    static void heal(String round) throws Exception {
        broken.remove(round);
        for (String id : IDS) await("the replies of round " + round, () -> notes(id).endsWith("late-" + round) && items("booking/" + id, ShardItem.Kind.EVENT).size() + items("booking/" + id, ShardItem.Kind.MESSAGE).size() == 0);
    }

    /** The cluster has all that these rounds have stored, and goes on under the build Mended: hidden rows move, and old events, replies and returns are handled once. */
    static void serves(String history, boolean stored) throws Exception {
        List<String> rounds = List.of(history.split(" "));
        String last = rounds.get(rounds.size() - 1);
        await("settled shards", () -> shards.status(T).join().settled());
        if (stored) shards.resize(3, T).join();
        for (String id : IDS) is("a reply that waits", false, notes(id).contains(last));
        heal(last);
        for (String id : IDS) {
            is("each reply once, in order", rounds.stream().map(round -> round + " late-" + round).collect(Collectors.joining(" ")), notes(id));
            for (String round : rounds) is("the id of a stored event", true, read(id).notes.contains("late-" + round + "@" + expected.get(round + "." + IDS.indexOf(id))));
            if (stored) is("only the pending events run", "charge:late-%s place:last-%1$s".formatted(last), handled(id));
        }
        await("the events that had no handler", () -> items("booking/odd", ShardItem.Kind.EVENT).isEmpty());
        await("the returns that had no handler", () -> items("booking/hopeful", ShardItem.Kind.RETURNED).isEmpty());
        is("those events and returns", List.of("odd:" + history.replace(" ", " odd:"), rounds.stream().map(round -> "gone<taken<" + round).sorted().toList()), List.of(handled("odd"), read("hopeful").notes.stream().sorted().toList()));
        is("returns that a handler has rejected stay kept", List.of("", rounds.size()), List.of(notes("picky"), items("booking/picky", ShardItem.Kind.RETURNED).size()));
        for (String round : rounds) is("reused request ids", List.of(Optional.of("no." + round), Optional.empty()), List.of(reused("k", "no-" + round), reused("k", round)));
        await("the failed timers", () -> again(() -> inspector().countFailedTimers("booking/Step", T).join()) == rounds.size());
        tool(0, "events --force --timeout=2m --skip=booking/Step", "type=booking/Step timers=" + rounds.size());
        is("further timers to skip", List.of(0L, 0L), List.of(inspector().skipFailedTimers("booking/Step", T).join(), total(ShardStatus.Hidden::timers)));
        broken.clear();
        put("new", "charge new");
        await("a new reply", () -> notes("new").equals("new"));
        await("the deliveries", () -> total(hidden -> hidden.events() + hidden.messages()) == 0);
        is("skipped messages, and the plain group", List.of("> " + history.replace(" ", "-behind ") + "-behind", "68=" + history.replace(' ', '+')), List.of(seat("parked"), text(again(() -> client.query(1, new byte[0], T).join()))));
        consistent();
    }

    static void writeCrashed(Path target) throws Exception {
        found("crashed", BEFORE);
        round("first");
        heal("first");
        consistent();
        Map<Long, Long> applied = new TreeMap<>();
        for (GroupInfo group : servers.get("c").host().info().groups()) applied.put(group.groupId(), group.appliedIndex());
        Path state = settings("crashed", "c").stateDirectory();
        stop("c");
        copy(state, dir.resolve("early"));
        start("crashed", "c", BEFORE);
        servers.get("c").ready(T).join();
        round("second");
        admin.backup(target.resolve("backup"), T, QUIET);
        heal("second");
        round("third");
        Thread.sleep(1000);
        copy(dir.resolve("crashed"), target.resolve("crashed"));
        // As after a crash before RocksDB has synced. c retains its log for this.
        delete(target.resolve(dir.relativize(state)));
        copy(dir.resolve("early"), target.resolve(dir.relativize(state)));
        for (GroupInfo group : servers.get("c").host().info().groups()) is("the log of c continues its state", true, !Shards.isShard(group.groupId()) && group.groupId() != 1 || group.firstIndex() <= applied.get(group.groupId()));
        for (var group : shards.status(T).join().groups()) {
            GroupInfo info = servers.get("c").host().info(group.id());
            is("format 5", true, info.membership().features().supports(GroupFeatures.SHARD_FORMAT_5));
            System.out.println(group.hidden() + ", entries " + applied.get(group.id()) + " to " + info.lastIndex() + " only in the log of c");
        }
    }
    static void checkCrashed() throws Exception {
        broken.addAll(List.of("third", "hopeless"));
        open("crashed", "abc", AFTER);
        consistent();
        serves("first second third", true);
    }
    static void checkBackup() throws Exception {
        is("a consistent cut", true, Backup.verify(dir.resolve("backup"), QUIET).isConsistentCut());
        configure("copy", "ab");
        for (String id : ids("ab")) StoppedServer.restore(settings("copy", id), dir.resolve("backup"), QUIET);
        broken.addAll(List.of("second", "hopeless"));
        open("copy", "ab", AFTER);
        serves("first second", true);
    }

    static ReplicaResolver resolver(String id) {
        return new ReplicaResolver() {
            public StateMachineFactory factory(long group) { return tables(id); }
            public GroupConfig settings(GroupConfig defaults) { return id.equals("c") ? defaults.withRetainLogBytes(16 << 20) : defaults; }
        };
    }
    static StateMachineFactory tables(String id) { return shared.get(id).factory((group, replica) -> new Table()); }
    static NodeHostConfig config(String cluster, String id) {
        return NodeHostConfig.builder(cluster, id, dir.resolve(cluster + "/" + id), LmdbLogDb.factory(), NettyTransport.factory(NettyTransportConfig.loopback())).stateDirectory(dir.resolve(cluster + "/" + id + "/state"))
                .listenAddress(address(id)).addresses(ids(cluster.equals("many") ? "abc" : "abcd").stream().collect(Collectors.toMap(each -> each, Released::address))).resolver(resolver(id)).build();
    }
    static void openHosts(String cluster, String ids) {
        for (String id : ids(ids)) {
            shared.put(id, SharedRocksDb.open(dir.resolve(cluster + "/" + id + "/state"), 64 << 20, options -> options.setMaxOpenFiles(64)));
            hosts.put(id, NodeHost.open(config(cluster, id)));
            is("the replicas that fail to start on " + id, Map.of(), host(id).groups().startAllAsync(group -> tables(id)).join());
        }
    }
    static void closeHosts(String ids) { inParallel(ids, id -> { hosts.remove(id).close(); shared.remove(id).close(); }); }
    static void foundGroup(long group, String ids) {
        Map<Long, String> founders = ids(ids).stream().collect(Collectors.toMap(id -> ids.indexOf(id) + 1L, id -> id));
        founders.forEach((replica, id) -> host(id).startReplica(resolver(id).settings(GroupConfig.founding(group, replica, founders)), tables(id)));
    }
    static NodeHost host(String id) { return hosts.get(id); }
    static boolean has(String id, long group) { return host(id).groups().recorded().stream().anyMatch(replica -> replica.groupId() == group); }
    static void run(long group, String steps) { host("a").sessions().propose(group, bytes(steps), T).join(); }
    static String rows(String id, long group) throws Exception {
        await("a replica of group " + group + " on " + id, () -> has(id, group));
        return text((byte[]) again(() -> host(id).ready(group, T).thenCompose(ready -> host(id).read(group, new byte[0], T)).join()));
    }
    static List<Long> all(Long... more) { return Stream.concat(Stream.of(more), SMALL.stream()).toList(); }

    static void start(String cluster, String ids, Entities build) {
        for (String id : ids(ids)) {
            ServerSettings settings = settings(cluster, id);
            stores.put(id, new RocksDbStores(settings.stateDirectory(), 32 << 20));
            shared.put(id, SharedRocksDb.open(settings.stateDirectory(), 16 << 20));
            ShardService service = ShardService.builder(stores.get(id), build).groups(2).sink(handlers(build)).build();
            servers.put(id, ClusterServer.builder(settings, resolver(id)).groups(1).extension(new ShardServer(service, (request, key) -> {})).start());
            environment.putAll(Map.of("FLOTILLA_DEPLOYMENT", cluster, "FLOTILLA_SEEDS", address("a") + "," + address("b")));
        }
    }
    static void configure(String cluster, String ids) throws IOException {
        for (String id : ids(ids)) Files.writeString(Files.createDirectories(dir.resolve(cluster)).resolve(id + ".properties"), "deployment = %s\nid = %s\ndirectory = %2$s\nlisten = %s\nmonitor.listen = 127.0.0.1:%d\ninitial.members = %s\nbootstrap = manual\n"
                .formatted(cluster, id, address(id), port(id) + 10, ids(ids).stream().map(each -> each + "=" + address(each)).collect(Collectors.joining(", "))));
    }
    static void found(String cluster, Entities build) throws Exception {
        configure(cluster, "abc");
        start(cluster, "abc", build);
        tool(0, "init --timeout=2m", "");
        open(cluster, "", build);
        until(0, "status --wait", "");
    }
    static void open(String cluster, String ids, Entities build) {
        start(cluster, ids, build);
        servers.values().forEach(server -> server.ready(T).join());
        admin = ClusterAdmin.of(client = ClusterClient.connect(ClientEnvironment.load(environment).build()));
        bookings = EntityClient.of(shards = Shards.of(client).withRetention(MONTH), Booking.class).withTimeout(T);
    }
    static ServerSettings settings(String cluster, String id) { return ServerSettings.load(dir.resolve(cluster + "/" + id + ".properties"), ""); }
    static void stop(String ids) { inParallel(ids, id -> { servers.remove(id).close(); stores.remove(id).close(); shared.remove(id).close(); }); }
    static void inParallel(String ids, Consumer<String> action) { ids(ids).stream().map(id -> CompletableFuture.runAsync(() -> action.accept(id), task -> new Thread(task).start())).toList().forEach(CompletableFuture::join); }
    static void closeServers() { if (client != null) client.close(); stop(String.join("", servers.keySet())); }
    static void close() { released.countDown(); closeServers(); closeHosts(String.join("", hosts.keySet())); }
    static List<String> ids(String letters) { return letters.chars().mapToObj(Character::toString).toList(); }
    static int port(String id) { return 27920 + id.charAt(0) - 'a'; }
    static String address(String id) { return "127.0.0.1:" + port(id); }

    static Booking.State put(String id, String steps) { return bookings.call(id, new Booking.Run(steps)).join(); }
    static Booking.State put(String id, String requestId, String steps) { return bookings.call(id, requestId, new Booking.Run(steps)).join(); }
    static Booking.State read(String id) { return bookings.query(id, new Booking.Get()).join(); }
    /** Without the ids of events. */
    static String notes(String id) { return read(id).text().replaceAll("@\\S+", ""); }
    static String seat(String id) { return EntityClient.of(shards, Seat.class).withTimeout(T).query(id, new Seat.Get()).join(); }
    static Optional<String> reused(String id, String requestId) { return fails(RequestIdReused.class, () -> put(id, requestId, "note other")).rejectionCode(); }
    static String handled(String id) { return List.copyOf(handled.values()).stream().filter(call -> call.get(0).equals(id)).map(call -> call.get(1)).collect(Collectors.joining(" ")); }
    static ShardInspector inspector() { return ShardInspector.of(client, ShardScheduler.SYSTEM); }
    static List<ShardItem> items(String key, ShardItem.Kind kind) { return inspector().key(bytes(key), null, 1000, T).join().items().stream().filter(item -> item.kind() == kind).toList(); }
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
            is("arguments are write DIR [PART] or check DIR [PART]", true, args.length / 2 == 1 && mode.matches("write|check"));
            if (mode.equals("check")) schema();
            Path sample = Files.createDirectories(Path.of(args[1]).toAbsolutePath()), values = sample.resolve("expected.properties");
            boolean writes = mode.equals("write");
            if (!writes) copy(sample, dir);
            if (Files.exists(values)) expected.load(new ByteArrayInputStream(Files.readAllBytes(values)));
            for (String part : args.length == 3 ? List.of(args[2]) : List.of("shared", "crashed", "backup")) {
                handled.clear();
                broken.clear();
                switch (mode = args[0] + " " + part) {
                    case "write shared" -> writeShared(sample);
                    case "write crashed" -> writeCrashed(sample);
                    case "write backup" -> {}
                    case "check shared" -> checkShared();
                    case "check crashed" -> checkCrashed();
                    case "check backup" -> checkBackup();
                    default -> throw new IllegalArgumentException("no such part");
                }
                close();
            }
            if (writes) try (OutputStream out = Files.newOutputStream(values)) { expected.store(out, null); }
            if (writes) for (Path file : Files.walk(sample).toList()) if (file.getFileName().toString().matches("LOG(\\.old.*)?")) Files.delete(file); // RocksDB's diagnostics, with absolute paths
        } catch (Throwable e) { e.printStackTrace(System.out); verdict = "WRONG: " + mode + ": " + e.toString().replace('\n', ' '); close(); }
        delete(dir);
        System.out.println(verdict);
        System.exit(verdict.startsWith("right:") ? 0 : 1);
    }
}
