package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedService.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.StoppedServer;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens three servers of release 0.7 with shards, and their backup. They shrank from 3 groups to 2, which left one
 * retired, and took the backup. Then they got a second command for each key, and were killed in a resize to 4, with
 * keys in transit.
 */
@Tag("long")
class ReleasedServiceDataTest {
    private static final int KEYS = 100;
    private static final int PORT = 27_630;

    private final Path directory;

    ReleasedServiceDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("servers-1ee4e0f7", directory);
    }

    @Test
    void serversKeepTheirKeysAndFinishTheResize() {
        try (ReleasedService service = new ReleasedService(directory, "golden", PORT)) {
            service.start();

            assertServes(service, 4, "first-%1$d second-%1$d");
        }
    }

    @Test
    void serversThatNameAVersionForTheirFeaturesTakeRequestIdsDuringTheirResize() {
        try (ReleasedService service = new ReleasedService(directory, "golden", PORT)) {
            service.startWithFeatures();
            Shards shards = Shards.of(service.client);
            byte[] command = "once".getBytes(UTF_8);
            for (int groups : new int[] {4, 2}) {
                shards.resize(groups, TIMEOUT).join();
                for (int i = 0; i < KEYS; i++) {
                    byte[] key = ("key-" + i).getBytes(UTF_8);
                    shards.propose(key, "id", command, TIMEOUT).join();
                    assertThat(shards.read(key, new byte[0], TIMEOUT).join())
                            .asString(UTF_8)
                            .isEqualTo("first-%1$d second-%1$d once".formatted(i));
                }
            }
        }
    }

    @Test
    void backupIsRestored() {
        try (ReleasedService service = new ReleasedService(directory, "restored", PORT)) {
            service.settings.forEach(each -> StoppedServer.restore(each, directory.resolve("backup"), line -> {}));
            service.start();

            assertServes(service, 2, "first-%d");
        }
    }

    private static void assertServes(ReleasedService service, int groups, String storedFormat) {
        Shards shards = Shards.of(service.client);
        ShardStatus status =
                await().atMost(TIMEOUT).until(() -> shards.status(TIMEOUT).join(), ShardStatus::settled);
        assertThat(status.groups()).hasSize(groups);
        assertThat(status.lost()).isEmpty();
        assertThat(ClusterAdmin.of(service.client).status(TIMEOUT).requiredVersion())
                .isEqualTo(ReleasedService.VERSION);
        for (int i = 0; i < KEYS; i++) {
            byte[] key = ("key-" + i).getBytes(UTF_8);
            for (int attempt = 0; attempt < 2; attempt++) { // request ids need a later format
                shards.propose(key, "id", "new".getBytes(UTF_8), TIMEOUT).join();
            }
            assertThat(shards.read(key, new byte[0], TIMEOUT).join())
                    .asString(UTF_8)
                    .isEqualTo(storedFormat.formatted(i) + " new");
        }
    }
}
