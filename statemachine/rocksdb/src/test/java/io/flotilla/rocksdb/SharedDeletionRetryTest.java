package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.ReplicaKey;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test's claims stand for calls that hang in the state machines of two replicas. One of them returns. */
@Tag("slow")
class SharedDeletionRetryTest {
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void deletionThatKeepsFailingBlocksNoOther(long returned, @TempDir Path root) {
        try (SharedStage hosts = new SharedStage(root, 1)) {
            SharedDatabase database = hosts.store("h1").database();
            for (long group = 1; group <= 2; group++) {
                hosts.found(group, 3);
                hosts.write("h1", group, "group=" + group);
                assertThat(hosts.read("h1", group)).isEqualTo("group=" + group);
                hosts.await(hosts.host("h1").groups().stopReplica(group));
                database.claim(new ReplicaKey(group, 1));
                hosts.await(hosts.host("h2").groups().removeMember(group, "h1", SharedStage.TIMEOUT));
                var unused = hosts.host("h1").groups().deleteReplica(group);
            }
            hosts.runUntil(() -> false, 10_000);
            assertThat(hosts.storedRows("h1")).isEqualTo(2);

            database.unclaim(new ReplicaKey(returned, 1));
            hosts.runUntil(() -> false, 120_000);

            assertThat(hosts.storedRows("h1")).isEqualTo(1);
        }
    }
}
