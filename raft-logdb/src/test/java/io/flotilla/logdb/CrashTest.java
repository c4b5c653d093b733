package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.wal.WalStore;
import io.flotilla.sim.run.Replay;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A process that is killed while it saves, again and again on the same store. */
@Tag("long")
class CrashTest {
    private static final int KILLS = Integer.getInteger("flotilla.logdb.kills", 5);

    @Test
    void batchesAreDurableAndAtomicAcrossKills(@TempDir Path directory) throws Exception {
        long seed = Long.getLong("flotilla.logdb.seed", Long.getLong("property.seed", System.nanoTime()));
        System.out.println("again: " + Replay.command("raft-logdb", "CrashTest") + " -Dflotilla.logdb.seed=" + seed);
        Random random = new Random(seed);
        Path store = directory.resolve("store");
        long saved = 0;
        for (int kill = 0; kill < KILLS; kill++) {
            long acknowledged = runAndKill(store, saved + 1 + random.nextInt(150));
            saved = SavingChild.check(store, acknowledged);
        }
        assertThat(saved).isGreaterThanOrEqualTo(KILLS);
    }

    /**
     * A fault of LMDB's takes the whole process with it, in the middle of writing pages: the signal comes with such a
     * call.
     */
    @Test
    void crashInsideLmdbLosesNoAcknowledgedBatch(@TempDir Path directory) throws Exception {
        Strace.require(CrashTest.class);
        Path store = directory.resolve("store");
        List<String> crash = new ArrayList<>(SavingChild.reportingTo(directory));
        crash.addAll(
                List.of("strace", "-f", "-o", "/dev/null", "-e", "inject=pwrite64,pwritev:signal=SIGSEGV:when=200"));
        Process child = SavingChild.start(crash, store, Long.MAX_VALUE, WalStore.Limits.NO_FILES.directCommits());
        long acknowledged;
        try (BufferedReader lines = child.inputReader()) {
            acknowledged =
                    lines.lines().filter(line -> line.startsWith("saved ")).count();
        } finally {
            child.waitFor();
        }
        assertThat(acknowledged).isPositive();
        assertThat(SavingChild.check(store, acknowledged)).isBetween(acknowledged, acknowledged + 1);
        try (Stream<Path> left = Files.list(directory)) {
            assertThat(left.filter(file -> file.getFileName().toString().startsWith("hs_err")))
                    .singleElement()
                    .satisfies(report -> assertThat(report).content().contains("SIGSEGV", "mdb_txn_commit"));
        }
    }

    /** Kills the process as soon as it reports batch {@code until} as durable; later batches are then in flight. */
    private static long runAndKill(Path store, long until) throws Exception {
        Process child = SavingChild.start(List.of(), store, Long.MAX_VALUE);
        long acknowledged = 0;
        try (BufferedReader lines = child.inputReader()) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                assertThat(line).startsWith("saved ");
                acknowledged = Long.parseLong(line.substring("saved ".length()));
                if (acknowledged >= until && child.isAlive()) {
                    child.toHandle().destroyForcibly(); // keeps its output readable
                }
            }
        } finally {
            child.destroyForcibly().waitFor();
        }
        assertThat(acknowledged).isGreaterThanOrEqualTo(until);
        return acknowledged;
    }
}
