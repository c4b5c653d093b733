package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.PowerLossDisk.Loss;
import io.flotilla.logdb.workload.BatchSeries;
import io.flotilla.spi.LogDbException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * One run of a saving process, on the files that an earlier run left. Disk images are made and checked at every flush,
 * and the process ends at one chosen point.
 */
final class TracedProcess {
    /** The way in which a process ends. */
    enum End {
        /** Power failure: unflushed writes may be lost. */
        POWER_FAILURE,
        /** Killed: its writes are in the cache, and the next process sees them, flushed or not. */
        KILL,
        /**
         * The disk reports a failed write of a meta page, although it has written it. LMDB then writes the old page
         * into the cache, without a flush, and gives up. The next process sees the old page.
         */
        META_PAGE_FAILURE
    }

    /**
     * The state in which a process starts.
     *
     * @param directory the store, with its page cache
     * @param acknowledged the last batch that was reported as durable
     * @param written the batches saved so far
     * @param series the batches to save from now on; the same up to the acknowledged one
     */
    record Start(PowerLossDirectory directory, int acknowledged, BatchSeries written, BatchSeries series) {
        static Start nothing(BatchSeries series) {
            return new Start(new PowerLossDirectory(), 0, series, series);
        }
    }

    private static final Path FAILURES = Path.of("target", "crash-images");

    private final CrashImages images;
    private final End end;
    private final Random random;
    private final PowerLossDirectory directory;
    private final BatchSeries series;
    private final Set<Path> flushedDirectories = new HashSet<>();

    /** The batches that an image may hold. Until the store is open, they are those of the previous process. */
    private BatchSeries expected;

    private int acknowledged;
    private boolean flushed;
    private int event;
    private Start next;
    private int moments;

    TracedProcess(CrashImages images, Start start, End end, Random random) {
        this.images = images;
        this.end = end;
        this.random = random;
        directory = new PowerLossDirectory(start.directory);
        acknowledged = start.acknowledged;
        expected = start.written;
        series = start.series;
        next = start;
    }

    /** The state that the process has left. */
    Start next() {
        return next;
    }

    /** Runs it for so many batches. */
    void run(Path scratch, Path store, int batches) throws IOException, LogDbException, InterruptedException {
        Map<String, byte[]> before = directory.content();
        Files.createDirectories(before.isEmpty() ? store.getParent() : store);
        for (Map.Entry<String, byte[]> file : before.entrySet()) {
            Files.write(store.resolve(file.getKey()), file.getValue());
        }
        List<StoreEvent> events =
                StoreTrace.ofSeries(scratch, store, series, acknowledged + batches, SeriesChild.LIMITS.directCommits());
        for (StoreEvent each : events) {
            event++;
            take(each, store);
        }
        for (Map.Entry<String, byte[]> file : directory.content().entrySet()) {
            assertThat(file.getValue())
                    .as("the trace saw every write to %s", file.getKey())
                    .isEqualTo(Files.readAllBytes(store.resolve(file.getKey())));
        }
        assertThat(moments).as("moments at which it could end").isPositive();
    }

    private void take(StoreEvent each, Path store) throws IOException, LogDbException {
        if (each instanceof StoreEvent.Written written) {
            if (written.flushed()) {
                writtenThrough(written);
            } else {
                directory.file(written.file()).write(written.offset(), written.bytes());
            }
        } else if (each instanceof StoreEvent.Flushed file) {
            for (Loss loss : Loss.values()) {
                // except before the first flush, the image without any of them was checked at the last flush
                if (loss != Loss.ALL || !flushed) {
                    check(loss);
                }
            }
            directory.file(file.file()).flush();
            flushed = true;
        } else if (each instanceof StoreEvent.Made made) {
            directory.file(made.file());
        } else if (each instanceof StoreEvent.Deleted deleted) {
            directory.delete(deleted.file());
        } else if (each instanceof StoreEvent.Renamed renamed) {
            directory.rename(renamed.from(), renamed.to());
        } else if (each instanceof StoreEvent.DirectoryFlushed flushed) {
            flushedDirectories.add(flushed.directory());
            if (flushed.directory().equals(store)) {
                directory.flushNames();
            }
        } else if (each instanceof StoreEvent.Opened opened) {
            assertThat(opened.number()).isBetween(acknowledged, acknowledged + 1);
            assertThat(flushedDirectories).as("the file's name is durable").contains(store, store.getParent());
            acknowledged = opened.number(); // a reader may act on it
            expected = series;
            check(Loss.ALL);
        } else if (each instanceof StoreEvent.Said said) {
            assertThat(said.number()).isEqualTo(acknowledged + 1);
            acknowledged = said.number();
        }
    }

    /** A meta page, which is durable when the call returns. */
    private void writtenThrough(StoreEvent.Written written) throws IOException, LogDbException {
        int length = written.bytes().length;
        int from = (int) written.offset();
        PowerLossDisk data = directory.file(written.file());
        byte[] before = Arrays.copyOfRange(data.content(), from, from + length);
        data.write(from, written.bytes());
        check(Loss.NONE);
        if (end == End.KILL && choose()) {
            next = new Start(new PowerLossDirectory(directory), acknowledged, expected, expected);
        }
        data.flush(from, length);
        if (end == End.META_PAGE_FAILURE && choose()) {
            PowerLossDirectory failed = new PowerLossDirectory(directory);
            failed.file(written.file()).write(from, before);
            int number = images.check(failed.content(), expected, acknowledged);
            next = new Start(failed, acknowledged, expected, expected.fork(number, random.nextLong()));
        }
    }

    private boolean choose() {
        moments++;
        return random.nextInt(moments) == 0;
    }

    private void check(Loss loss) throws IOException, LogDbException {
        Map<String, byte[]> image = directory.image(loss, random);
        try {
            int number = images.check(image, expected, acknowledged);
            if (end == End.POWER_FAILURE && choose()) {
                next = new Start(PowerLossDirectory.of(image), number, expected, expected);
            }
        } catch (LogDbException | AssertionError e) {
            Path kept = Files.createDirectories(FAILURES.resolve("series" + expected + "-" + event + "-" + loss));
            for (Map.Entry<String, byte[]> file : image.entrySet()) {
                Files.write(kept.resolve(file.getKey()), file.getValue());
            }
            throw new AssertionError(
                    "an image is not what it must be: " + e.getMessage() + "\nseries " + expected + ", event " + event
                            + ", lost " + loss + ", acknowledged " + acknowledged + ", kept as " + kept,
                    e);
        }
    }
}
