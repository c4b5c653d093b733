package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.ShardStatus.Range;
import io.flotilla.shards.client.SearchRange;
import io.flotilla.shards.format.BacklogQuery;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.format.ItemPage;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SearchAnswer;
import io.flotilla.shards.format.SearchQuery;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.SortPositions;
import io.flotilla.shards.format.Survivors;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.machine.ShardMachine;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.partition.EventTable;
import io.flotilla.shards.partition.HiddenRows;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.statemachine.testkit.CommandList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Pins what the groups store, and the commands in their logs. A change to these bytes needs a new format. */
class ShardFormatsTest {
    private static final Path GOLDEN = Path.of("src/test/resources/format-v1.txt");
    private static final Range RANGE = new Range(5, 9);
    private static final Ranges SET = Ranges.EMPTY.with(5, 9, Ranges.IN);

    private final List<String> lines = new ArrayList<>();

    @Test
    void hashIsTheStartOfSha256() {
        assertThat(RowKeys.hash(bytes("abc"))).isEqualTo(0xba7816bfL);
    }

    @Test
    void bytesAreUnchanged() throws IOException {
        add("row prefix", RowKeys.prefix(0xba7816bfL, bytes("abc")));
        add("piece key", RowKeys.piece(7));
        add("user", Envelope.user(bytes("abc"), bytes("x")));
        for (Step step : List.of(
                new Step.Expect(1, 2, RANGE),
                new Step.Begin(1, 2, RANGE),
                new Step.Cancel(1, 2),
                new Step.Give(1, 2, 3, 4, 5, 1),
                new Step.Take(1, RANGE, 2, true, 3, bytes("x")),
                new Step.Drop(1, 2),
                new Step.Retire(1),
                new Step.Fence(1),
                new Step.Resolve(1, 2, SET, Ranges.EMPTY, 0, false))) {
            Wire.Reader in = new Wire.Reader(step.encode());
            assertThat(Step.decode(in.unsignedByte(), in).encode()).isEqualTo(step.encode());
            add(step.getClass().getSimpleName(), step.encode());
        }
        add("state", ShardState.decode(state().encode()).encode());
        add("map", ShardMap.decode(map().encode()).encode());
        add("survivors", map().survivors.command());

        assertThat(ShardState.Role.values())
                .extracting(Enum::name)
                .containsExactly("NONE", "SOURCE", "TARGET", "FENCED");
        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN));
    }

    @Test
    void bytesOfTheFeaturesAreUnchanged() throws Exception {
        add("extended", Envelope.extended(bytes("abc"), 1, bytes("id"), 2, bytes("x")));
        add("extended without id", Envelope.extended(bytes("abc"), 1, new byte[0], 2, bytes("x")));
        add("find", new FindQuery("web", bytes("t"), 1, 2, bytes("x"), false).encode());
        add("Enable", new Step.Enable(1).encode());
        add("Give", new Step.Give(1, 2, 3, 4, 5, 2).encode());
        ShardState state = state();
        state.owned = Ranges.EMPTY.with(0, Ranges.END, Ranges.IN);
        state.repairs = 0;
        state.reconciledRepairs = 0;
        state.featuresVersion = 16;
        state.givenTimeMs = 17;
        add("answered state", ShardState.decode(state.stored()).encode());

        MemoryStore store = new MemoryStore();
        store.put(RowKeys.state(), state.stored());
        byte[] script = Scripts.CODEC.commands().encode(new Scripts.Script("timer n 9;index t;emit e"));
        CommandList commands = new CommandList(7, List.of(Envelope.extended(bytes("abc"), 0, bytes("id"), 2, script)));
        commands.next();
        new ShardMachine(new Scripts(), ShardMachine.Context.alone(8)).update(commands.command(), store);
        store.scan(new byte[0], null, Integer.MAX_VALUE)
                .forEach(row -> add(HexFormat.of().formatHex(row.key()), row.value()));
        add(
                "delivered",
                EventTable.deletion(EventTable.decode(EventTable.read(store, state, new byte[0], 1))
                        .receipts()));
        add("report", new Report(bytes("s"), 1, "o", new ShardStatus.Hidden(2, 3, 4, 5, 6), false, List.of()).encode());

        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN.resolveSibling("format-v2.txt")));
    }

    @Test
    void bytesOfTheMessagesAreUnchanged() throws Exception {
        for (Step step : List.of(
                new Step.Upgrade(1, 2, 3),
                new Step.Hold(1, Step.Hold.Action.EXPIRE, 2),
                new Step.Acknowledge(1),
                new Step.Give(1, 2, 3, 4, 5, 3),
                new Step.Resolve(1, 2, SET, Ranges.EMPTY, 3, true))) {
            Wire.Reader in = new Wire.Reader(step.encode());
            assertThat(Step.decode(in.unsignedByte(), in).encode()).isEqualTo(step.encode());
            add(step.getClass().getSimpleName(), step.encode());
        }
        Origin id = new Origin(1, 2, 3, 4, 5);
        byte[] script = Scripts.CODEC.commands().encode(new Scripts.Script("emit e;send to put_a"));
        byte[] delivery = new Delivery(
                        8,
                        0,
                        0,
                        List.of(
                                new Delivery.Item(Delivery.Kind.MESSAGE, id, bytes("from"), bytes("abc"), 0, script),
                                new Delivery.Item(
                                        Delivery.Kind.UNDECODABLE,
                                        new Origin(1, 2, 3, 5, 5),
                                        bytes("from"),
                                        bytes("abc"),
                                        0,
                                        bytes("why")),
                                new Delivery.Item(
                                        Delivery.Kind.RELEASE, id, new byte[0], bytes("abc"), 0, new byte[0])))
                .encode();
        add("delivery", delivery);
        add("settlement", Settlement.encode(List.of(new Settlement(bytes("row"), id, true, "why"))));
        add("find", new FindQuery("web", bytes("t"), 1, 2, bytes("x"), true).encode());
        add("backlog", new BacklogQuery(bytes("f"), 1, "2", true).encode());
        add(
                "items",
                new ItemPage(
                                1,
                                List.of(new ShardItem(
                                        ShardItem.Kind.SLOW,
                                        bytes("k"),
                                        new byte[0],
                                        2L,
                                        0,
                                        new byte[0],
                                        new byte[0],
                                        "n",
                                        new byte[0])),
                                bytes("x"),
                                List.of(3L),
                                true)
                        .encode());
        add(
                "report",
                new Report(bytes("s"), 1, "o", new ShardStatus.Hidden(2, 3, 4, 5, 6, 7, 8, 9), true, List.of("w"))
                        .encode());

        addRowsAfter(delivery);

        assertThat(ShardItem.Kind.values())
                .extracting(Enum::name)
                .containsExactly(
                        "ROW", "TIMER", "REQUEST_ID", "EVENT", "TERM", "MESSAGE", "RETURNED", "MESSAGE_ID", "SLOW");
        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN.resolveSibling("format-v3.txt")));
    }

    @Test
    void bytesOfDatesAndSortKeysAreUnchanged() throws Exception {
        add("SetClock", new Step.SetClock(1, 2, 3).encode());
        byte[] position = SortPositions.of(new byte[] {0, 1}, RowKeys.prefix(5, bytes("k")));
        add(
                "search",
                new SearchQuery(
                                new FindQuery("web", bytes("t"), 1, 2, bytes("x"), true),
                                SET,
                                position,
                                bytes("h"),
                                true)
                        .encode());
        add(
                "answer",
                new SearchAnswer(SET, List.of(new SearchAnswer.Hit(position, false, bytes("x"))), position).encode());
        add("cursor", new SearchRange(bytes("t"), new byte[0], bytes("h"), true).cursorAt(position));
        add("date", SortKey.of(Instant.ofEpochSecond(1, 2)).bytes());
        byte[] script = Scripts.CODEC.commands().encode(new Scripts.Script("date;sort t 256"));
        addRowsAfter(new Step.SetClock(1, 0, 3).encode(), Envelope.user(bytes("abc"), script));

        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN.resolveSibling("format-v3-search.txt")));
    }

    @Test
    void bytesOfFormat4AreUnchanged() throws Exception {
        add("RaiseFormat", new Step.RaiseFormat(4).encode());
        add("MarkSize", new Step.MarkSize(5, true).encode());
        add("Give", new Step.Give(1, 2, 3, 4, 5, 4).encode());
        MemoryStore store = new MemoryStore();
        CommandList entry = new CommandList(7, List.of(new byte[0]));
        entry.next();
        HiddenRows hidden = new HiddenRows(store, entry.command());
        hidden.extendTotals();
        hidden.flush();
        HiddenTotals totals = HiddenTotals.read(store);
        totals.handledRejections = 6;
        add("totals", totals.encode());
        byte[] postponed = new Wire.Writer(0)
                .bytes(bytes("timer"))
                .number(2)
                .number(7)
                .number(8)
                .toBytes();
        byte[] both = Arrays.copyOf(totals.encode(), totals.encode().length + postponed.length - 1);
        System.arraycopy(postponed, 1, both, totals.encode().length, postponed.length - 1);
        assertThat(HiddenTotals.decode(both).encode()).as("postponed timers").isEqualTo(both);
        addRowsAfter(new Step.RaiseFormat(4).encode(), new Step.MarkSize(5, true).encode());

        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN.resolveSibling("format-v4.txt")));
    }

    private void addRowsAfter(byte[]... entries) throws Exception {
        ShardState state = new ShardState();
        state.owned = Ranges.EMPTY.with(0, Ranges.END, Ranges.IN);
        state.featuresVersion = 0;
        state.holds = List.of(new ShardState.Hold(1, 2, 3));
        MemoryStore store = new MemoryStore();
        store.put(RowKeys.state(), state.stored());
        ShardMachine machine = new ShardMachine(new Scripts(), ShardMachine.Context.alone(8));
        for (CommandList commands = new CommandList(
                        7,
                        Stream.concat(Stream.of(new Step.Upgrade(0, 17, 18).encode()), Stream.of(entries))
                                .toList());
                commands.next(); ) {
            add(
                    "result",
                    Objects.requireNonNull(
                            machine.update(commands.command(), store).data()));
        }
        store.scan(new byte[0], null, Integer.MAX_VALUE)
                .forEach(row -> add(HexFormat.of().formatHex(row.key()), row.value()));
    }

    private static ShardState state() {
        ShardState state = new ShardState();
        state.enter(1, ShardState.Role.SOURCE, 2, 3, 14);
        state.owned = SET;
        state.purged = 4;
        state.dropped = 5;
        state.given = 6;
        state.taken = 7;
        state.takenBytes = 8;
        state.givenRevision = 9;
        state.revisionOffset = 10;
        state.rank = 11;
        state.repairs = 15;
        state.reconciledRepairs = 12;
        state.fencedRepairs = 13;
        state.tooLarge = true;
        return state;
    }

    private static ShardMap map() {
        ShardMap map = new ShardMap();
        map.version = 1;
        map.repairs = 2;
        map.reconciledRepairs = 3;
        map.reconciledRegistryRepairs = 13;
        map.requested = true;
        map.survivors = new Survivors(14, List.of("a"));
        map.number = 4;
        map.wanted = 5;
        map.routes = SET;
        map.groups.add(6L);
        map.retired.put(7L, 12L);
        map.leftBehind.add(8L);
        map.suspension = 9;
        map.move = new ShardMap.Move(10, 11, RANGE, true);
        return map;
    }

    private void add(String name, byte[] encoded) {
        lines.add((name + ": " + HexFormat.of().formatHex(encoded)).strip());
    }
}
