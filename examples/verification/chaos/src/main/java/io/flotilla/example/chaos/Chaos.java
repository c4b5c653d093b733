package io.flotilla.example.chaos;

import io.flotilla.example.chaos.fault.Fault;
import io.flotilla.history.EventType;
import io.flotilla.history.Explanation;
import io.flotilla.history.HistoryReader;
import io.flotilla.history.LinearizabilityChecker;
import io.flotilla.history.MalformedHistoryException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * One fault-injection run.
 *
 * <p>Exit codes: 0 if the history is linearizable, no acknowledged write is lost and every node recovered; 1 on a
 * failure, which keeps the run's directory; 2 if the run cannot start, as with invalid arguments. The last line is
 * always a JSON object with {@code good} and, on failure, the reason in {@code wrong}.
 */
public final class Chaos {
    private static final int EXIT_FAILED = 1;
    private static final int EXIT_USAGE = 2;

    private final ChaosOptions options;
    private final Path directory;
    private final Path history;
    private final Scenario scenario;
    private final Console console;

    /** Allocates ports and mounts the small disk in an existing directory. It starts no node. */
    Chaos(ChaosOptions options, Path directory, Console console) throws IOException {
        this.options = options;
        this.directory = directory;
        this.console = console;
        Path named = options.history;
        this.history = named == null ? directory.resolve("history.jsonl") : named.toAbsolutePath();
        this.scenario = options.service()
                ? new ServiceScenario(options, directory, console)
                : new KvScenario(options, directory, console);
    }

    /** See {@link ChaosOptions}. */
    public static void main(String[] arguments) {
        Console console = new Console(System.out);
        int code;
        try {
            code = run(ChaosOptions.parse(List.of(arguments)), console);
        } catch (IllegalArgumentException e) {
            code = failToStart(console, String.valueOf(e.getMessage()));
        }
        System.exit(code);
    }

    /** Runs, and returns the exit code. */
    static int run(ChaosOptions options, Console console) {
        Chaos chaos;
        try {
            Path base = Files.createDirectories(options.directory.toAbsolutePath());
            chaos = new Chaos(options, Files.createTempDirectory(base, "run-"), console);
        } catch (IOException e) {
            return failToStart(console, "cannot start: " + e);
        }
        Runtime.getRuntime().addShutdownHook(new Thread(chaos::onShutdown, "clean-up")); // Ctrl-C
        return chaos.run() ? 0 : EXIT_FAILED;
    }

    /** Prints the reason to standard error, and its first line in the final JSON line. */
    private static int failToStart(Console console, String why) {
        System.err.println(why);
        Verdict verdict = new Verdict();
        verdict.addFailure(why.lines().findFirst().orElse(""));
        console.end(verdict.lastLine(null));
        return EXIT_USAGE;
    }

    /**
     * Runs the scenario, cleans up and prints the verdict. Returns whether it passed. Any exception becomes part of
     * the verdict.
     */
    boolean run() {
        Verdict verdict = verdict();
        try {
            runScenario(verdict);
        } catch (IOException | MalformedHistoryException e) {
            verdict.addFailure(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            verdict.addFailure("the run was interrupted");
        } catch (RuntimeException | Error e) {
            e.printStackTrace(); // a bug in the harness, or it ran out of disk or memory
            verdict.addFailure("the test harness failed: " + e);
        }
        conclude(verdict);
        return verdict.isGood();
    }

    /** The shutdown hook. It has no effect if the run has already finished. */
    private void onShutdown() {
        Verdict verdict = verdict();
        verdict.addFailure("the run was interrupted before its end");
        conclude(verdict);
    }

    private Verdict verdict() {
        Verdict verdict = new Verdict();
        verdict.put("seconds", (long) options.seconds);
        verdict.put("seed", options.seed);
        verdict.put("nodes", (long) options.nodes());
        return verdict;
    }

    private void conclude(Verdict verdict) {
        boolean good = verdict.isGood();
        scenario.cluster().close(!good);
        if (!good) {
            console.print("FAILED: " + verdict.describe());
            console.print("Node data, logs and the client history are kept in " + directory);
        }
        console.end(verdict.lastLine(good ? null : directory));
    }

    private void runScenario(Verdict verdict) throws IOException, InterruptedException, MalformedHistoryException {
        console.print("Starting " + options.nodes() + " nodes; seed " + options.seed);
        scenario.cluster().start();
        console.print("Every group has a leader. Injecting faults under load for " + options.seconds + " s:");
        try (Recorder recorder = new Recorder(history);
                scenario) {
            Workload workload = new Workload(scenario.cluster(), recorder, options.seed);
            Nemesis<?> nemesis = scenario.begin(workload, recorder);
            workload.start();
            try {
                nemesis.run(System.nanoTime() + TimeUnit.SECONDS.toNanos(options.seconds));
                console.print("All faults are healed. Reading every key on every node.");
            } catch (Fault.Violation | IOException e) {
                verdict.addFailure(e);
                console.print(
                        "Fault injection stopped early: " + verdict.describe() + ". Reading every key on every node.");
            }
            workload.stop();
            scenario.finish(verdict);
            int lost = workload.countLostKeys();
            recorder.close();
            if (options.sabotage) {
                Sabotage.changeOneAnswer(history);
            }
            checkResults(verdict, recorder, workload, nemesis, lost);
        }
    }

    private void checkResults(Verdict verdict, Recorder recorder, Workload workload, Nemesis<?> nemesis, int lost)
            throws IOException, MalformedHistoryException {
        Map<String, Object> operations = new LinkedHashMap<>();
        operations.put("ok", recorder.count(EventType.OK));
        operations.put("fail", recorder.count(EventType.FAIL));
        operations.put("info", recorder.count(EventType.INFO));
        verdict.put("operations", operations);
        verdict.put("faults", nemesis.counts());
        verdict.put("skipped", nemesis.skipped());
        verdict.put("longest_unavailable_ms", recorder.longestUnavailableMs());
        verdict.put("lost", (long) lost);
        console.print(recorder.count(EventType.OK) + " operations succeeded, " + recorder.count(EventType.FAIL)
                + " were rejected, " + recorder.count(EventType.INFO)
                + " have an unknown outcome. Longest unavailability of a key: " + recorder.longestUnavailableMs()
                + " ms.");
        console.print(
                "Faults: " + nemesis.counts() + (nemesis.skipped().isEmpty() ? "" : "; SKIPPED: " + nemesis.skipped()));
        console.print(lost + " of " + workload.acknowledgedWriteOnceKeys().size()
                + " keys that were written once and acknowledged are missing or cannot be read.");
        if (lost > 0) {
            verdict.addFailure(lost + " acknowledged keys are missing or cannot be read");
        }
        Explanation explanation;
        try (InputStream in = Files.newInputStream(history)) {
            explanation =
                    new LinearizabilityChecker().check(HistoryReader.read(in)).explanation();
        }
        verdict.put("linearizable", explanation == null);
        if (explanation == null) {
            console.print("The history is linearizable.");
        } else {
            console.print(explanation.toString().stripTrailing());
            verdict.addFailure("the history is not linearizable");
        }
    }
}
