package io.flotilla.snapshot;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

class DiskSpaceTest {
    private static final IncomingSnapshot.Receiver LEARNER = new IncomingSnapshot.Receiver(null, false, false, false);
    private static final IncomingSnapshot.Receiver VOTER = new IncomingSnapshot.Receiver(null, false, true, false);

    private final CrashFileSystem disk = new CrashFileSystem(1);
    private final DiskSpace space = new DiskSpace(disk.getPath("/snapshots"), disk.getPath("/state"));

    DiskSpaceTest() {
        disk.setCapacity(1000);
    }

    @Test
    void snapshotMustFitBesideOtherTransfersAndTheReserve() throws IOException {
        space.claim("first", 500, LEARNER);
        assertThatThrownBy(() -> space.claim("second", 401, LEARNER))
                .hasMessageContaining("needs 401 more bytes, 1000 are free, and 600 are reserved");
        space.release("first");
        assertThat(space.claim("second", 900, LEARNER)).isNotNull();
    }

    @Test
    void voterTakesTheSpaceOfALearnerWhoseTransferThenEnds() throws IOException {
        DiskSpace.Claim learner = requireNonNull(space.claim("learner", 500, LEARNER));
        requireNonNull(space.claim("voter", 950, VOTER)).beforeWrite(600);
        Files.write(disk.getPath("/voter"), new byte[600]);

        assertThatThrownBy(() -> learner.beforeWrite(1)).hasMessageContaining("not enough disk space");
    }

    @Test
    void newOnDiskReplicaNeedsSpaceForTheFileAndTheState() {
        assertThatThrownBy(() -> space.claim("file", 500, new IncomingSnapshot.Receiver(null, true, false, false)))
                .hasMessageContaining("not enough disk space");
    }

    @Test
    void fileForATransferLeavesTheLastSpace() throws IOException {
        space.requireForSave(100, 980);
        assertThatThrownBy(() -> space.requireForSave(100, 995)).hasMessageContaining("not enough disk space");
    }
}
