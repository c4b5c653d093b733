package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.SnapshotInfo;
import io.flotilla.fleet.CatchUpScenario;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An export is as recent as the index in its result. */
@Tag("slow")
class ExportTest {
    @ParameterizedTest
    @EnumSource(StateMachineKind.class)
    void exportOnALaggingHostHasEveryAcknowledgedWrite(StateMachineKind kind, @TempDir Path directory) {
        CatchUpScenario late = new CatchUpScenario(kind, 0).started();
        late.host(3).exportSnapshot(1, directory.resolve("backup"));
        long lastIndex = late.info(late.leaveThirdBehind()).lastIndex();

        SnapshotInfo second = late.thirdReturns().exportSnapshot(1, directory.resolve("backup"));

        assertThat(second.linearizable()).isTrue();
        assertThat(second.index()).isEqualTo(lastIndex);
    }

    @Test
    void withoutAQuorumOnlyAStaleExportSucceeds(@TempDir Path directory) throws IOException {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.IN_MEMORY, 0).started();
        SnapshotInfo first = late.host(1).exportSnapshot(1, directory.resolve("backup"));
        late.propose(1, 1);
        late.awaitCaughtUp(1);
        late.stage.crash("h2");
        late.stage.crash("h3");
        byte[] before = Files.readAllBytes(directory.resolve("backup"));

        assertThatThrownBy(() -> late.host(1).exportSnapshot(1, directory.resolve("backup")))
                .isInstanceOf(FlotillaException.SnapshotFailed.class)
                .hasMessageContaining("exportStaleSnapshot");
        assertThatThrownBy(() -> late.host(1).groups().openSnapshot(1))
                .isInstanceOf(FlotillaException.SnapshotFailed.class);
        assertThat(directory.resolve("backup")).hasBinaryContent(before);
        SnapshotInfo second = late.host(1).groups().exportStaleSnapshot(1, directory.resolve("backup"));

        assertThat(second.linearizable()).isFalse();
        assertThat(second.index()).isEqualTo(first.index() + 1);
    }

    @Test
    void fullDiskInPrepareSnapshotFailsOnlyThatSnapshot(@TempDir Path directory) {
        CatchUpScenario late = new CatchUpScenario(StateMachineKind.ON_DISK, 0).started();
        late.machine(1).beforePrepare = () -> {
            throw new StorageFullException("full", new IOException());
        };
        assertThatThrownBy(() -> late.host(1).exportSnapshot(1, directory.resolve("backup")))
                .isInstanceOf(FlotillaException.SnapshotFailed.class);

        late.machine(1).beforePrepare = () -> {};

        assertThat(late.host(1).exportSnapshot(1, directory.resolve("backup")).linearizable())
                .isTrue();
    }
}
