package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.entities.Message;
import io.flotilla.entities.Rows;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.machine.ShardMachine;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.partition.OutsideLimits;
import io.flotilla.shards.recording.OnePreparation;
import io.flotilla.statemachine.testkit.CommandList;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Pins a recording that has every kind of read and change, and the rows that its replay stores. */
class RecordedFormatTest {
    private static final Path GOLDEN = Path.of("src/test/resources/format-v4-entities.txt");
    private static final long GROUP = 8;

    @Kind("k")
    static final class Everything extends Entity<Everything.State> {
        static final Rows<State> ROWS = Rows.of("rows", State.class);

        record State(int count) implements Event {}

        record Run() implements Command<State> {}

        record Note(int number) implements Message {}

        State on(Run run, Context<State> context) {
            var unused = context.list(ROWS, null, context.state().count + 1);
            context.delete();
            context.put(ROWS, "a", new State(0));
            context.remove(ROWS, "b");
            context.setTimer("", new Note(1), Duration.ZERO);
            context.cancelTimer("2", Note.class);
            context.index("plain");
            context.index("sorted", SortKey.of(3));
            context.unindex("old");
            context.emit(new State(4));
            context.send(Everything.class, "to", new Note(5));
            return context.set(new State(6));
        }

        void on(Note note, Context<State> context) {
            throw new OutsideLimits("a failure");
        }
    }

    @Test
    void leaderWritesTheSameEntries() throws Exception {
        ShardMachine machine = new ShardMachine(Entities.of(new Everything()).get(), ShardMachine.Context.alone(GROUP));
        MemoryStore store = newGroup(machine);
        byte[] command = Envelope.extended(Lists.bytes("k/id"), 0, Lists.bytes("r"), 9, Lists.bytes("{\"Run\":{}}"));
        List<String> entries = new ArrayList<>();
        for (byte[] each : List.of(command, Opcode.FIRE.writer().number(2).toBytes())) {
            OnePreparation batch = new OnePreparation(each, 0, 10L * entries.size());
            machine.lookup(batch, store);
            apply(machine, store, entries.size(), batch.result());
            entries.add("entry " + HexFormat.of().formatHex(batch.result()));
        }

        assertThat(Stream.concat(entries.stream(), rowsOf(store)))
                .containsExactlyElementsOf(Files.readAllLines(GOLDEN));
    }

    /** The application of this replica does not even have entities. */
    @Test
    void replayNeedsNoApplication() throws Exception {
        ShardMachine machine = new ShardMachine(new Scripts(), ShardMachine.Context.alone(GROUP));
        MemoryStore store = newGroup(machine);
        List<String> lines = Files.readAllLines(GOLDEN);

        for (int i = 0; i < 2; i++) {
            apply(machine, store, i, HexFormat.of().parseHex(lines.get(i).substring("entry ".length())));
        }

        assertThat(rowsOf(store)).containsExactlyElementsOf(lines.subList(2, lines.size()));
    }

    private static MemoryStore newGroup(ShardMachine machine) {
        MemoryStore store = new MemoryStore();
        Stream.of(
                        new Step.Enable(0),
                        new Step.Upgrade(0, 1, 1),
                        new Step.RaiseFormat(4),
                        new Step.RecordCalls(),
                        new Step.Fence(1),
                        new Step.Resolve(1, 0, Ranges.EMPTY, Ranges.EMPTY.with(0, Ranges.END, Ranges.IN), 1, false))
                .forEach(step -> apply(machine, store, 0, step.encode()));
        return store;
    }

    /** Entries are 10 ms apart. */
    private static void apply(ShardMachine machine, MemoryStore store, int number, byte[] entry) {
        CommandList list = new CommandList(number + 1L, List.of(entry));
        list.next();
        var plain = list.command();
        var timed = (io.flotilla.statemachine.Command) Proxy.newProxyInstance(
                RecordedFormatTest.class.getClassLoader(),
                new Class<?>[] {io.flotilla.statemachine.Command.class},
                (proxy, method, arguments) ->
                        method.getName().equals("timeMs") ? (Object) (10L * number) : method.invoke(plain, arguments));
        store.atomically(() -> machine.update(timed, store));
    }

    private static Stream<String> rowsOf(MemoryStore store) {
        return store.scan(new byte[0], null, Integer.MAX_VALUE).stream()
                .map(row -> "row " + HexFormat.of().formatHex(row.key()) + " ="
                        + HexFormat.of().formatHex(row.value()));
    }
}
