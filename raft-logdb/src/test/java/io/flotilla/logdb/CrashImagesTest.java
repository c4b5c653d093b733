package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.PowerLossDisk.Loss;
import io.flotilla.logdb.wal.WalStore;
import io.flotilla.logdb.workload.BatchSeries;
import io.flotilla.sim.run.Replay;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests LMDB's order of writes and flushes. A process saves batches while every write and flush of its data file is
 * traced. At every flush, possible disk images are built with unflushed pages missing, torn or garbage, and each image
 * is opened. Each process starts from the state in which an earlier one ended: by a power failure, a kill, or a failed
 * write of a meta page.
 */
@Tag("long")
class CrashImagesTest {
    private static final int LIVES = Integer.getInteger("flotilla.logdb.crashLives", 4);
    private static final int BATCHES = 100;
    private static final List<TracedProcess.End> ENDS = List.of(TracedProcess.End.values());
    private static final int LIED_ABOUT = 40;

    private final long seed = Long.getLong("flotilla.logdb.seed", Long.getLong("property.seed", System.nanoTime()));
    private final Random random = new Random(seed);

    @TempDir(factory = MemoryDirectory.class)
    @SuppressWarnings("NullAway.Init") // set by JUnit
    Path scratch;

    @BeforeAll
    static void requireStrace() throws InterruptedException {
        Strace.require(CrashImagesTest.class);
    }

    @Test
    void batchesAreDurableAndAtomicWhenUnflushedPagesAreLost() throws Exception {
        System.out.println(
                "again: " + Replay.command("raft-logdb", "CrashImagesTest") + " -Dflotilla.logdb.seed=" + seed);
        CrashImages images = new CrashImages(scratch.resolve("image"), seed);
        TracedProcess.Start start = TracedProcess.Start.nothing(new BatchSeries(seed));
        for (int i = 1; i <= LIVES; i++) {
            TracedProcess.End end = ENDS.get(i % ENDS.size());
            TracedProcess life = new TracedProcess(images, start, end, random);
            life.run(scratch, scratch.resolve("host" + i).resolve("store"), BATCHES);
            start = life.next();
        }
        System.out.println("crash images: " + images.images() + ", of which " + images.withBatchUnderWay()
                + " hold the batch that was under way; the store went on from " + images.wentOn());
        assertThat(images.images()).isGreaterThan(LIVES * BATCHES * 4);
        assertThat(images.withBatchUnderWay()).isBetween(LIVES * BATCHES / 2, images.images() / 2);
        assertThat(images.wentOn()).isPositive();
    }

    /** The images would prove nothing if a disk that ignores the flush before the meta page went unnoticed. */
    @Test
    void aMetaPageThatReachesTheDiskBeforeItsPagesIsNoticed() throws Exception {
        System.out.println(
                "again: " + Replay.command("raft-logdb", "CrashImagesTest") + " -Dflotilla.logdb.seed=" + seed);
        BatchSeries series = new BatchSeries(seed);
        List<StoreEvent> events = StoreTrace.ofSeries(
                scratch, scratch.resolve("store"), series, LIED_ABOUT, WalStore.Limits.NO_FILES.directCommits());
        PowerLossDisk honest = new PowerLossDisk(new byte[0]);
        PowerLossDisk lying = new PowerLossDisk(new byte[0]);
        int acknowledged = 0;
        for (StoreEvent event : events) {
            if (event instanceof StoreEvent.Said said) {
                acknowledged = said.number();
                if (acknowledged == LIED_ABOUT) {
                    break;
                }
            } else if (event instanceof StoreEvent.Flushed) {
                honest.flush();
                if (acknowledged < LIED_ABOUT - 1) {
                    lying.flush();
                }
            } else if (event instanceof StoreEvent.Written written) {
                for (PowerLossDisk disk : List.of(honest, lying)) {
                    disk.write(written.offset(), written.bytes());
                    if (written.flushed()) {
                        disk.flush(written.offset(), written.bytes().length);
                    }
                }
            }
        }
        assertThat(ends(honest, series, LIED_ABOUT)).isZero();
        assertThat(ends(lying, series, LIED_ABOUT)).isNotZero();
    }

    /** The exit of a process that opens a disk image without the unflushed pages. */
    private int ends(PowerLossDisk disk, BatchSeries series, int acknowledged)
            throws IOException, InterruptedException {
        Path directory = scratch.resolve("opened");
        new CrashImages(directory, seed).layOut(Map.of("data.mdb", disk.image(Loss.ALL, random)));
        Process child = SavingChild.start(
                List.of(), ImageChild.class, directory.toString(), series.toString(), Integer.toString(acknowledged));
        try (BufferedReader lines = child.inputReader()) {
            long said = lines.lines().filter("sound"::equals).count();
            int status = child.waitFor();
            assertThat(said).isEqualTo(status == 0 ? 1 : 0);
            return status;
        }
    }
}
