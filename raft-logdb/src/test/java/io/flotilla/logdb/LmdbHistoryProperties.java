package io.flotilla.logdb;

import io.flotilla.logdb.journal.Compactor;
import io.flotilla.logdb.wal.WalStore;
import io.flotilla.logdb.workload.RandomHistory;
import io.flotilla.spi.LogDbException;
import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/** Random lifetimes of replicas on the disk, against the dumb twin. */
@Tag("slow")
class LmdbHistoryProperties {
    @Property(tries = 10, shrinking = ShrinkingMode.OFF)
    void storeOnDiskMatchesTheModel(@ForAll long seed) throws LogDbException, IOException {
        Path directory = Files.createTempDirectory("history");
        try {
            Compactor.Effort eager = new Compactor.Effort(0, 20_000);
            RandomHistory history = new RandomHistory(
                    seed, () -> LmdbLogDb.open(directory, LmdbStore.MAP_BYTES, eager, WalStore.Limits.DEFAULT));
            history.run(120);
            history.db().close();
        } finally {
            Directories.delete(directory);
        }
    }
}
