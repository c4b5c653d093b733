package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.placement.Placement;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LargeAnswersTest {
    /** Random ids do not compress, so these exceed one frame. */
    private static final List<Long> IDS =
            new Random(1).longs(200_000, 1_000_000, 1L << 52).boxed().toList();

    private static final int RECORDS_AT_ONCE = 20_000;

    @Test
    void answerIsReadOnceInPagesAndALostOneHasAnUnknownOutcome() {
        LargeAnswers answers = new LargeAnswers("a");
        byte[] small = AdminCall.DRAIN.encode(new AdminCall.Ids(List.of(1L)));
        byte[] pointer = answers.fit(AdminCall.DRAIN.encode(new AdminCall.Ids(IDS)));

        assertThat(answers.fit(small)).isSameAs(small);
        assertThat(pointer).hasSizeLessThan(200);
        assertThat(read(answers, pointer).groups()).isEqualTo(IDS);
        assertThatThrownBy(() -> read(answers, pointer))
                .isInstanceOfSatisfying(
                        FlotillaException.Unavailable.class,
                        lost -> assertThat(lost.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    @Tag("long")
    void backupHasAllDestroyedIdsExceptThoseOfNames(@TempDir Path root) {
        try (TestCluster cluster = new TestCluster(root, "jobs").startReady("a")) {
            NamedGroups names = NamedGroups.of(cluster.client());
            names.create("job", TIMEOUT).join();
            names.destroy("job", TIMEOUT).join();
            for (int from = 0; from < IDS.size(); from += RECORDS_AT_ONCE) {
                cluster.server("a")
                        .host()
                        .propose(
                                Placement.METADATA_GROUP,
                                recordDestroyed(IDS.subList(from, from + RECORDS_AT_ONCE)),
                                TIMEOUT,
                                Routing.FORWARD)
                        .join();
            }

            Backup backup = cluster.admin().backup(root.resolve("backup"), TIMEOUT, line -> {});

            assertThat(backup.destroyedGroups()).isEqualTo(IDS.stream().sorted().toList());
        }
    }

    private static AdminCall.Ids read(LargeAnswers answers, byte[] pointer) {
        return Await.get(LargeAnswers.decode(
                AdminCall.DRAIN,
                pointer,
                (server, page) -> CompletableFuture.completedFuture(answers.page(page.text(), page.offset()))));
    }

    /** The registry's command for the tombstones that a host has reported. */
    private static byte[] recordDestroyed(List<Long> ids) {
        ByteBuffer command =
                ByteBuffer.allocate(9 + 21 * ids.size()).put((byte) -4).putLong(0);
        ids.forEach(id -> command.putLong(id).putLong(1).put((byte) 4).putInt(0));
        return command.array();
    }
}
