package io.flotilla.example.benchmark.jmh;

import io.flotilla.example.benchmark.SaveLoad;
import io.flotilla.example.benchmark.Wiring;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** One durable commit of the log store, with a block per group and compaction of older entries. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class SaveBenchmark {
    /** The number of batches that stay in the store. */
    private static final int KEPT_BATCHES = 200;

    /** The number of groups in the batch. */
    @Param({"1", "48", "1000"})
    private int groups = 1;

    /** The number of entries per group in the batch. */
    @Param({"1", "16"})
    private int entries = 1;

    /** The payload size of an entry. */
    @Param({"16", "1024"})
    private int payloadBytes = 16;

    private @Nullable Path directory;
    private @Nullable LogDb store;
    private @Nullable SaveLoad load;

    /** Opens a store in a new directory below the working directory, which is on the disk to be measured. */
    @Setup(Level.Trial)
    public void open() throws IOException, LogDbException {
        Path parent = Files.createDirectories(Path.of("examples", "target"));
        directory = Files.createTempDirectory(parent, "save-");
        store = Wiring.real().logDb().open(directory);
        load = new SaveLoad(groups, groups * entries, payloadBytes, KEPT_BATCHES);
    }

    /** Closes the store and removes it. */
    @TearDown(Level.Trial)
    public void close() throws IOException, LogDbException {
        if (store != null) {
            store.close();
        }
        if (directory != null) {
            Directories.remove(directory);
        }
    }

    /** One commit, including building its batch. */
    @Benchmark
    public WriteBatch save() throws LogDbException {
        if (store == null || load == null) {
            throw new IllegalStateException("the store is not open");
        }
        WriteBatch batch = load.next();
        store.save(batch);
        return batch;
    }
}
