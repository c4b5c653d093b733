package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedService.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.StoppedServer;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens three servers of release 0.8 with shards, and their backup. They had no sink. Each key got one command under a
 * request id, which left an index term, an event and a pending timer. The servers took the backup, and were killed in
 * a resize from 2 groups to 4, with keys in transit.
 */
@Tag("long")
class ReleasedHiddenRowsTest {
    static final int KEYS = 100;
    static final int PORT = 27_640;

    /** Adds an index term, an event and a timer to each command. */
    static final class Reminders extends ReleasedService.Journal {
        @Override
        public Result update(PartitionCommand command, WriteView rows) {
            Partition partition = Partition.of(rows);
            partition.index("all");
            partition.emit(command.payload());
            partition.setTimer("reminder", Duration.ofSeconds(10));
            return super.update(command, rows);
        }

        @Override
        public void onTimer(String name, Partition partition) {
            partition.emit((name + " of " + partition.keyText()).getBytes(UTF_8));
        }
    }

    private final Path directory;

    ReleasedHiddenRowsTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("servers-a972a6c8", directory);
    }

    @Test
    void serversKeepTheirHiddenRowsAndFinishTheResize() {
        try (ReleasedService service = new ReleasedService(directory, "golden", PORT)) {
            assertServes(service, 4);
        }
    }

    @Test
    void backupIsRestored() {
        try (ReleasedService service = new ReleasedService(directory, "restored", PORT)) {
            service.settings.forEach(each -> StoppedServer.restore(each, directory.resolve("backup"), line -> {}));

            assertServes(service, 2);
        }
    }

    private static void assertServes(ReleasedService service, int groups) {
        Map<String, String> events = new ConcurrentHashMap<>();
        EventSink sink = EventSink.forEach(event -> events.put(event.id(), new String(event.payload(), UTF_8)));
        service.start(
                own -> ShardService.builder(own, Reminders::new).sink(sink).build());
        Shards shards = Shards.of(service.client);
        ShardStatus status =
                await().atMost(TIMEOUT).until(() -> shards.status(TIMEOUT).join(), ShardStatus::settled);
        assertThat(status.groups()).hasSize(groups);

        List<String> commands =
                IntStream.range(0, KEYS).mapToObj(i -> "first-" + i).toList();
        List<String> expectedEvents = new ArrayList<>(commands);
        for (int i = 0; i < KEYS; i++) {
            // The stored request id makes this a repetition.
            shards.propose(("key-" + i).getBytes(UTF_8), "id", commands.get(i).getBytes(UTF_8), TIMEOUT)
                    .join();
            expectedEvents.add("reminder of key-" + i);
        }
        assertThat(findAll(shards)).containsExactlyInAnyOrderElementsOf(commands);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(events.values()).containsExactlyInAnyOrderElementsOf(expectedEvents));
    }

    private static List<String> findAll(Shards shards) {
        List<String> answers = new ArrayList<>();
        byte[] cursor = null;
        do {
            MatchPage<byte[]> page =
                    shards.find("all", new byte[0], cursor, KEYS, TIMEOUT).join();
            page.matches().forEach(match -> answers.add(new String(match.answer(), UTF_8)));
            cursor = page.next();
        } while (cursor != null);
        return answers;
    }
}
