package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedService.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.StoppedServer;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens three servers with the shards' format 3, and their backup. The servers had no sink. Each key got the command
 * "first" before the backup, and "second" while deliveries were held. One further message returned to its sender. The
 * servers were then killed. {@code first.txt} and {@code second.txt} have the commands' results, which equal their
 * events.
 */
@Tag("long")
class ReleasedMessagesTest {
    static final int KEYS = 50;
    static final int PORT = 27_650;
    static final String UNDELIVERABLE = "undeliverable";

    /** Each key is a number. A command sorts its key by that number, emits the date, and goes on to the key's inbox. */
    static final class Forwarder extends ReleasedService.Journal {
        @Override
        public Result update(PartitionCommand command, WriteView rows) {
            Partition partition = Partition.of(rows);
            String text = new String(command.payload(), UTF_8);
            if (partition.sender() != null) {
                if (text.equals(UNDELIVERABLE)) {
                    partition.index("x".repeat(Shards.MAX_NAME_BYTES + 1));
                }
                return super.update(command, rows);
            }
            partition.send(bytes("inbox-" + partition.keyText()), command.payload());
            if (text.equals(UNDELIVERABLE)) {
                return Result.NONE;
            }
            byte[] event = bytes(partition.keyText() + " " + text + " " + partition.now());
            partition.index("all", Long.parseLong(partition.keyText()));
            partition.emit(event);
            super.update(command, rows);
            return new Result(0, event);
        }
    }

    private final Path directory;
    private final Map<String, String> events = new ConcurrentHashMap<>();

    ReleasedMessagesTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("servers-0e722832", directory);
    }

    @Test
    void serversDeliverTheirPendingMessagesOnce() throws IOException {
        try (ReleasedService service = new ReleasedService(directory, "golden", PORT)) {
            assertServes(service, List.of("first", "second"));
        }
    }

    @Test
    void backupIsRestored() throws IOException {
        try (ReleasedService service = new ReleasedService(directory, "restored", PORT)) {
            service.settings.forEach(each -> StoppedServer.restore(each, directory.resolve("backup"), line -> {}));

            assertServes(service, List.of("first"));
        }
    }

    private void assertServes(ReleasedService service, List<String> commands) throws IOException {
        EventSink sink = EventSink.forEach(event -> events.put(event.id(), new String(event.payload(), UTF_8)));
        service.start(
                own -> ShardService.builder(own, Forwarder::new).sink(sink).build());
        Shards shards = Shards.of(service.client);

        for (String command : commands) {
            List<String> results = Files.readAllLines(directory.resolve(command + ".txt"));
            // The stored request ids make these calls repetitions.
            assertThat(proposeToEachKey(shards, command)).isEqualTo(results);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(events.values()).containsAll(results));
        }
        await().atMost(TIMEOUT).until(() -> total(shards, hidden -> hidden.messages() + hidden.events()) == 0);

        assertThat(events).hasSize(KEYS * commands.size());
        assertThat(total(shards, ShardStatus.Hidden::returnedMessages)).isOne();
        assertThat(shards.search("all").stream(new byte[0]).map(match -> new String(match.key(), UTF_8)))
                .containsExactlyElementsOf(keys());
        for (String key : keys()) {
            assertThat(shards.read(bytes("inbox-" + key), new byte[0], TIMEOUT).join())
                    .asString(UTF_8)
                    .isEqualTo(String.join(" ", commands));
        }
    }

    static List<String> proposeToEachKey(Shards shards, String command) {
        return keys().stream()
                .map(key -> shards.propose(bytes(key), command, bytes(command), TIMEOUT)
                        .join())
                .map(result -> new String(result.data(), UTF_8))
                .toList();
    }

    static long total(Shards shards, ToLongFunction<ShardStatus.Hidden> count) {
        return shards.status(TIMEOUT).join().groups().stream()
                .map(group -> Objects.requireNonNull(group.hidden()))
                .mapToLong(count)
                .sum();
    }

    private static List<String> keys() {
        return IntStream.range(0, KEYS).mapToObj(String::valueOf).toList();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
