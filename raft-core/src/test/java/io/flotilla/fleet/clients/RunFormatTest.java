package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Membership;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group packs its blocks only if all members can read them. A host that allows a rollback acts as one of 0.13. */
@Tag("slow")
class RunFormatTest {
    private final Set<String> allowingRollback = new TreeSet<>();
    private final Fleet fleet =
            new Service((host, config) -> config.allowRollback(allowingRollback.contains(host))).fleet;

    @Test
    void onlyALongRunRecordsTheFormat() {
        burst(15);
        assertThat(isRecorded()).isFalse();

        burst(16);
        assertThat(isRecorded()).isTrue();
    }

    @Test
    void memberThatIsDownOrAllowsARollbackKeepsTheOldFormat() {
        fleet.crash(3);
        fleet.stage.runFor(3_000);
        burst(100);
        assertThat(isRecorded()).isFalse();

        allowRollback(3, true);
        burst(100);
        assertThat(isRecorded()).isFalse();

        allowRollback(3, false);
        burst(100);
        assertThat(isRecorded()).isTrue();
    }

    @Test
    void hostThatAllowsARollbackJoinsOnlyWithoutThatSetting() {
        burst(100);
        allowRollback(4, true);

        fleet.assertFails(
                fleet.host(1).addMember(1, "h4", "", TIMEOUT),
                FlotillaException.Unsupported.class,
                Outcome.NOT_APPLIED);

        allowRollback(4, false);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        assertThat(fleet.await(fleet.host(4).read(1, Service.COUNT, TIMEOUT)))
                .isEqualTo(fleet.await(fleet.host(1).read(1, Service.COUNT, TIMEOUT)));
    }

    @Test
    void hostThatWasDownWhenItWasAddedIsNotInvitedWithThatSetting() {
        burst(100);
        fleet.crash(4);
        IntStream.rangeClosed(1, 3).forEach(fleet::restart);
        var adding = fleet.host(1).addMember(1, "h4", "", Fleet.LONG);
        fleet.stage.runFor(5_000);

        allowingRollback.add("h4");
        fleet.start(4);
        fleet.stage.runFor(20_000);
        assertThat(fleet.host(4).info().groups()).isEmpty();
        assertThat(fleet.failure(adding)).hasMessageContaining("h4 cannot join group 1");

        allowRollback(4, false);
        fleet.until(() -> fleet.host(1).info(1).membership().voters().containsValue("h4"));
    }

    @Test
    void answersAndExportsOmitTheFormat(@TempDir Path directory) throws IOException {
        burst(100);
        Path file = directory.resolve("export");

        Membership answer =
                fleet.await(fleet.host(4).groups().membership(1, TIMEOUT)).membership();
        fleet.host(2).exportSnapshot(1, file);

        assertThat(isRecorded()).isTrue();
        assertThat(answer.features().supports(GroupFeatures.RUNS)).isFalse();
        try (StoredFile stored = FileSnapshotStorage.openFile(file)) {
            SnapshotReader reader = new SnapshotReader(stored);
            reader.verify();
            assertThat(reader.header().membership().membership()).isEqualTo(answer);
        }
    }

    private void allowRollback(int host, boolean allows) {
        if (allows) {
            allowingRollback.add("h" + host);
        } else {
            allowingRollback.remove("h" + host);
        }
        if (fleet.stage.hosts().containsKey("h" + host)) {
            fleet.crash(host);
        }
        fleet.start(host);
        fleet.stage.runFor(3_000);
    }

    private void burst(int count) {
        fleet.await(fleet.host(1).propose(1, COMMAND, TIMEOUT));
        IntStream.range(0, count)
                .mapToObj(_ -> fleet.host(1).propose(1, COMMAND, TIMEOUT))
                .toList()
                .forEach(fleet::await);
    }

    private boolean isRecorded() {
        return fleet.host(1).info(1).membership().features().supports(GroupFeatures.RUNS);
    }
}
