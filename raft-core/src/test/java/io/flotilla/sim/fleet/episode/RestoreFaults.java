package io.flotilla.sim.fleet.episode;

import io.flotilla.ProblemKind;
import io.flotilla.config.SnapshotLimits;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.testkit.FileCounter;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The replica on h3 cannot apply its log for as long as the checks take, under load and with a small log budget. */
final class RestoreFaults {
    enum Kind {
        DAMAGED_RECEIVED_FILE,
        DAMAGED_RECEIVED_DIRECTORY,
        FAILING_RESTORES,
        OLD_APPLICATION
    }

    private static final long GROUP = 1;
    private static final long LOG_BUDGET_BYTES = 2 << 20;
    private static final int COMMAND_BYTES = 64 << 10;
    private static final long BUDGET_ENTRIES = LOG_BUDGET_BYTES / COMMAND_BYTES;
    /** The pause after a failed restore grows to five minutes. */
    private static final long STEP_MS = 400_000;

    private final Episode episode;
    private final Stage stage;
    private final CrashFileSystem files = new CrashFileSystem(0);
    private boolean restoresFail;
    private int version = 1;
    private long count;

    private RestoreFaults(Episode episode, Kind kind) {
        this.episode = episode;
        this.stage = episode.stage;
        var shared = new FragileMachine.Shared(
                episode,
                (hostId, group) -> restoresFail ? FragileMachine.Fault.RESTORE_THROWS : FragileMachine.Fault.NONE);
        StateMachineKind machineKind =
                List.of(StateMachineKind.values()).get((int) episode.numbers.below(StateMachineKind.values().length));
        episode.machines = hostId -> kind == Kind.DAMAGED_RECEIVED_DIRECTORY
                ? StateMachineFactory.inDirectory(files.getPath("/" + hostId), (group, replica) -> newCounter())
                : FragileMachine.factory(machineKind, shared, hostId);
        episode.settings = config -> config.applicationVersion(version);
    }

    private FileCounter newCounter() throws IOException {
        if (restoresFail) {
            throw new IOException("injected failure of a restore");
        }
        return new FileCounter(200_000);
    }

    static void run(long seed, Kind kind) {
        try (Episode episode = new Episode(seed, Invariant.RESTORES_CONTAINED, false, LOG_BUDGET_BYTES)) {
            new RestoreFaults(episode, kind).run(kind);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void run(Kind kind) throws IOException {
        // With the lower rate, a transfer outlasts many of the supplier's checks.
        stage.setSnapshotLimits(new SnapshotLimits(2, 2, episode.numbers.pick(64 << 10, 1 << 30)));
        List.of("h1", "h2", "h3").forEach(episode::open);
        episode.create(GROUP, GROUP + 1, "h1", "h2", "h3");
        episode.await(stage.host("h1").transferLeadership(GROUP, "h1", Episode.TIMEOUT));
        episode.await(stage.host("h1").groups().requireVersion(GROUP, 1, Episode.TIMEOUT));
        stage.runFor(1_000);
        stage.setDelays(episode.numbers.pick(0, 0, 40));
        switch (kind) {
            case DAMAGED_RECEIVED_FILE, DAMAGED_RECEIVED_DIRECTORY -> damageReceivedSnapshot();
            case FAILING_RESTORES -> keepFailing();
            case OLD_APPLICATION -> rollBack();
        }
        within(8, () -> stage.host("h3").health().ready(), "h3 does not recover");
        Object found = episode.await(stage.host("h3").read(GROUP, "count", Episode.TIMEOUT));
        require(Long.valueOf(count).equals(found), "h3 counts " + found + " of " + count + " writes");
    }

    private void failFirstRestore() {
        stage.crash("h3");
        long missed = stage.host("h1").info(GROUP).lastIndex() + 1;
        within(COMMAND_BYTES, () -> stage.host("h1").info(GROUP).firstIndex() > missed, "the log is not compacted");
        episode.open("h3");
        restoresFail = true;
        within(8, () -> stage.host("h3").status().contains("java.io.IOException (see"), "the restore does not fail");
    }

    /** If h2 is down, every write depends on h3's vote and log. A leader quarantines a member that loses entries. */
    private void damageReceivedSnapshot() throws IOException {
        failFirstRestore();
        stage.snapshots("h3").damageAll();
        for (Path generation : DirectoryHosts.list(files.getPath("/h3/1-3"))) {
            if (Files.exists(generation.resolve("header"))) {
                Files.write(generation.resolve("header"), new byte[9]);
            }
        }
        restoresFail = false;
        if (episode.numbers.chance(50)) {
            stage.crash("h2");
        } else {
            stage.snapshots("h1").setFull(episode.numbers.chance(50));
        }
        for (long restarts = episode.numbers.below(3); restarts > 0; restarts--) {
            for (long writes = episode.numbers.below(40); writes > 0; writes--) {
                write(8);
            }
            restart();
        }
    }

    private void keepFailing() {
        failFirstRestore();
        requireBoundedLog();
        requireQuorumWithH3();
        restoresFail = false;
    }

    private void rollBack() {
        version = 0;
        restart();
        if (episode.numbers.chance(50)) {
            requireBoundedLog();
            restart();
            requireBoundedLog();
        } else {
            // The leader still has the entries that h3 refuses.
            while (stage.host("h3").info(GROUP).lastIndex() + 2
                    > stage.host("h1").info(GROUP).lastIndex()) {
                write(COMMAND_BYTES);
                require(count <= 2 * BUDGET_ENTRIES, "h3 takes entries above the budget");
            }
            requireQuorumWithH3();
        }
        version = 1;
        restart();
    }

    private void requireBoundedLog() {
        long before = stage.host("h1").info(GROUP).lastIndex(); // the entries up to here may be small
        for (int i = 0; i < 3 * BUDGET_ENTRIES; i++) {
            write(COMMAND_BYTES);
        }
        long usedBytes = stage.host("h3").info().logBudget().usedBytes();
        require(
                stage.host("h3").info(GROUP).lastIndex() - before <= BUDGET_ENTRIES,
                "h3 takes entries above the budget");
        require(
                usedBytes > LOG_BUDGET_BYTES / 2 && usedBytes <= LOG_BUDGET_BYTES,
                "h3 counts " + usedBytes + " bytes of log");
        require(stage.host("h3").health().has(ProblemKind.LOG_AT_LIMIT), "h3 does not report its limit");
    }

    private void requireQuorumWithH3() {
        stage.crash("h2");
        for (int i = 0; i < 2 * BUDGET_ENTRIES; i++) {
            write(COMMAND_BYTES);
        }
    }

    private void restart() {
        stage.crash("h3");
        episode.open("h3");
    }

    private void write(int bytes) {
        long result = episode.await(stage.host("h1").sessions().propose(GROUP, new byte[bytes], Episode.TIMEOUT))
                .value();
        count++;
        require(result == count, "write " + count + " returns " + result);
        stage.runFor(250);
    }

    private void within(int commandBytes, BooleanSupplier condition, String violation) {
        long deadlineMs = stage.nowMs() + STEP_MS;
        while (!condition.getAsBoolean()) {
            require(stage.nowMs() < deadlineMs, violation);
            write(commandBytes);
        }
    }

    private void require(boolean holds, String violation) {
        episode.require(holds, () -> violation + episode.describeHosts());
    }
}
