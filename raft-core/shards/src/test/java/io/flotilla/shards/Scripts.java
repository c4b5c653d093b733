package io.flotilla.shards;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.Codec;
import io.flotilla.GroupCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands such as {@code put a;timer t 500;emit e}. A query returns the key and its row. A timer runs its name as
 * a command, and {@code send} sends its last word, both with {@code _} for a space and {@code ,} for {@code ;}.
 */
class Scripts extends TypedPartitionMachine<Scripts.Script, String, String> {
    static final Codec<String> TEXT = new Codec<>() {
        @Override
        public byte[] encode(String value) {
            return value.getBytes(UTF_8);
        }

        @Override
        public String decode(byte[] bytes) throws IOException {
            if (bytes.length > 0 && bytes[0] == '!') {
                throw new IOException("it starts with !");
            }
            return new String(bytes, UTF_8);
        }
    };

    static final GroupCodec<Script, String, String> CODEC = new GroupCodec<>(
            Codec.of((script, out) -> out.writeUTF(script.text), in -> new Script(in.readUTF())), TEXT, TEXT);

    private static final byte[] ROW = {};

    /** One that starts with {@code v3} needs that version. */
    record Script(String text) implements VersionedCommand {
        @Override
        public int applicationVersion() {
            return text.startsWith("v3") ? 3 : 0;
        }
    }

    /** Rejects the commands and timers that throw. */
    static final class Forgiving extends Scripts {
        @Override
        protected String rejectAndCompensate(Script command, Exception failure, Partition partition) {
            partition.emit(Lists.bytes("rejected"));
            return "rejected " + command.text;
        }

        @Override
        public void onTimerFailure(String name, Exception failure, Partition partition) {
            partition.emit(Lists.bytes("failed timer"));
        }
    }

    /** Rejects what throws, and changes nothing then. A sender appends the reason of each returned message. */
    static final class Rejecting extends Scripts {
        @Override
        protected String rejectAndCompensate(Script command, Exception failure, Partition partition) {
            partition.cancelTimer("absent");
            return "rejected";
        }

        @Override
        public boolean onUndeliverable(ReturnedMessage message, Partition partition) {
            partition.put(ROW, Lists.bytes(row(partition) + message.reason() + ";"));
            return true;
        }
    }

    Scripts() {
        super(CODEC);
    }

    /** Returns the row, which {@code put} appends to. */
    @Override
    protected String apply(Script script, Partition partition) {
        for (String step : script.text.split(";", -1)) {
            String[] words = step.split(" ", -1);
            switch (words[0]) {
                case "put" -> partition.put(ROW, Lists.bytes(row(partition) + words[1]));
                case "fill" -> partition.put(ROW, new byte[Integer.parseInt(words[1])]);
                case "timer" -> partition.setTimer(words[1], Duration.ofMillis(Long.parseLong(words[2])));
                case "cancel" -> partition.cancelTimer(words[1]);
                case "index" -> partition.index(words[1]);
                case "sort" -> partition.index(words[1], Long.parseLong(words[2]));
                case "date" ->
                    partition.put(ROW, Lists.bytes(Long.toString(partition.now().toEpochMilli())));
                case "unindex" -> partition.unindex(words[1]);
                case "emit" -> partition.emit(Lists.bytes(words[1]));
                case "large" -> partition.emit(new byte[Integer.parseInt(words[1])]);
                case "send" ->
                    send(
                            partition,
                            words[1],
                            new Script(words[2].replace('_', ' ').replace(',', ';')));
                case "sender" -> partition.put(ROW, Lists.bytes(row(partition) + partition.senderText()));
                case "list" -> partition.put(ROW, Lists.bytes(partition.timers() + " " + partition.terms()));
                case "clear" -> partition.clear();
                case "shrink" -> shrink(partition);
                case "rows" -> numbers(words[1]).forEach(name -> partition.put(Lists.bytes(name), ROW));
                case "trim" -> numbers(words[1]).forEach(name -> partition.delete(Lists.bytes(name)));
                case "terms" -> numbers(words[1]).forEach(partition::index);
                case "loop" -> send(partition, partition.keyText(), new Script("loop"));
                case "quietly" -> emitQuietly(partition);
                case "throw" -> throw new ArithmeticException("a bug");
                case "error" -> throw new StackOverflowError();
                default -> {}
            }
        }
        return row(partition);
    }

    @Override
    public void onTimer(String name, Partition partition) {
        apply(new Script(name.replace('_', ' ').replace(',', ';')), partition);
    }

    @Override
    protected @Nullable String query(String query, PartitionReader partition) {
        return row(partition).equals(query) ? null : partition.keyText() + "=" + row(partition);
    }

    private static void shrink(Partition partition) {
        if (!partition.clearSome()) {
            partition.setTimer("shrink", Duration.ZERO);
        }
    }

    private static Stream<String> numbers(String count) {
        return IntStream.range(0, Integer.parseInt(count)).mapToObj(String::valueOf);
    }

    private static void emitQuietly(Partition partition) {
        try {
            partition.emit(new byte[0]);
        } catch (IllegalStateException e) {
            partition.put(ROW, Lists.bytes("caught"));
        }
    }

    private static String row(PartitionReader partition) {
        byte[] stored = partition.get(ROW);
        return stored == null ? "" : new String(stored, UTF_8);
    }
}
