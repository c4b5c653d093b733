package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedMessagesTest.total;
import static io.flotilla.compatibility.ReleasedService.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.EventHandlers;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.StoppedServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens two clusters of release 0.11, and a backup of each. All servers were killed.
 *
 * <p>In {@code tills}, each entity has paid once. Its message has returned without a handler. The even ids have a
 * pending reply, and the odd ids a pending event. In {@code shared}, the groups share one database on each server.
 * Each group got the command "first" before the backup, and "second" after it.
 */
@Tag("long")
class ReleasedRepliesAndSharedStoreTest {
    static final int TILLS_PORT = 27_670;
    static final int SHARED_PORT = 27_675;
    static final int GROUPS = 5;
    static final List<String> IDS =
            IntStream.range(0, 10).mapToObj(String::valueOf).toList();

    private final Path directory;

    /** Stores each command under its index, so a read shows their order and any repetition. */
    static final class Journal implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView rows) {
            rows.put(ByteBuffer.allocate(Long.BYTES).putLong(command.index()).array(), command.copyBytes());
            return Result.NONE;
        }

        @Override
        public byte[] lookup(Object query, ReadView rows) {
            return rows.scan(new byte[0], null, 100).stream()
                    .map(row -> new String(row.value(), UTF_8))
                    .collect(Collectors.joining(" "))
                    .getBytes(UTF_8);
        }
    }

    ReleasedRepliesAndSharedStoreTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("servers-3c693003", directory);
    }

    @Test
    void eachTillGetsOneReplyAndItsMessageBack() {
        try (ReleasedService service = new ReleasedService(directory, "tills", TILLS_PORT)) {
            assertTillsSettle(service);
        }
    }

    @Test
    @Tag("release")
    void backupOfTheTillsIsRestored() {
        try (ReleasedService service = new ReleasedService(directory, "restored", TILLS_PORT)) {
            restore(service, "tills-backup");
            assertTillsSettle(service);
        }
    }

    @Test
    void sharedStoreKeepsEachGroup() {
        try (ReleasedService service = new ReleasedService(directory, "shared", SHARED_PORT)) {
            assertJournals(service, "first second");
        }
    }

    @Test
    @Tag("release")
    void backupOfTheSharedStoreIsRestored() {
        try (ReleasedService service = new ReleasedService(directory, "restored", SHARED_PORT)) {
            restore(service, "shared-backup");
            assertJournals(service, "first");
        }
    }

    private void restore(ReleasedService service, String backup) {
        service.settings.forEach(each -> StoppedServer.restore(each, directory.resolve(backup), line -> {}));
    }

    private static void assertTillsSettle(ReleasedService service) {
        service.start(own -> ShardService.builder(own, Entities.of(new ReleasedTill.Fixed()))
                .sink(EventHandlers.builder()
                        .reply(ReleasedTill.Charge.class, (charge, event) -> new ReleasedTill.Paid())
                        .build())
                .build());
        Shards shards = Shards.of(service.client);
        await().atMost(TIMEOUT)
                .until(() -> total(shards, each -> each.messages() + each.events() + each.returnedMessages()) == 0);

        var tills = EntityClient.of(shards, ReleasedTill.class).withTimeout(TIMEOUT);
        assertThat(IDS)
                .map(id -> tills.query(id, new ReleasedTill.Get()).join())
                .containsOnly(new ReleasedTill.State(1, 1));
    }

    private static void assertJournals(ReleasedService service, String expected) {
        service.startShared(Journal::new, GROUPS);
        for (int group = 1; group <= GROUPS; group++) {
            assertThat(service.client.query(group, new byte[0], TIMEOUT).join())
                    .asString(UTF_8)
                    .isEqualTo(expected);
        }
    }
}
