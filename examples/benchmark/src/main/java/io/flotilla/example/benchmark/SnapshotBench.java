package io.flotilla.example.benchmark;

import io.flotilla.config.EngineConfig;
import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;

/**
 * Measures how snapshots affect concurrent writes; see {@link SnapshotRun}. Prints one JSON line. Exits with 0 on
 * success, 1 if the run failed, and 2 for invalid arguments.
 */
public final class SnapshotBench {
    private SnapshotBench() {}

    /** See {@link SnapshotOptions}. */
    public static void main(String[] arguments) {
        SnapshotOptions options = Flags.parseOrExit(SnapshotOptions.class, SnapshotOptions::parse, arguments);
        System.exit(run(options) ? 0 : 1);
    }

    private static boolean run(SnapshotOptions options) {
        JsonLine line = new JsonLine().put("bench", "snapshots");
        boolean good = false;
        Directories.makeEmpty(options.directory);
        try (Cluster cluster =
                Cluster.open(options.directory, SnapshotRun.HOSTS, EngineConfig.DEFAULT, Wiring.real())) {
            good = new SnapshotRun(options, cluster, line).run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            line.put("failed", "interrupted");
        } catch (RuntimeException e) {
            e.printStackTrace();
            line.put("failed", e.toString());
        } finally {
            Benchmark.putEnvironment(line);
            System.out.println(line);
            System.out.flush();
            Directories.remove(options.directory);
        }
        return good;
    }
}
