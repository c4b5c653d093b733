package io.flotilla.example.benchmark;

import io.flotilla.example.infrastructure.Directories;
import io.flotilla.example.infrastructure.Flags;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Runs a workload of {@link Benchmark} on another JVM library, with three replicas in this JVM, and prints one JSON
 * line. The first argument names the library. Every library syncs its log before it acknowledges, and none compacts it.
 */
@NullMarked
public final class PeerBenchmark {
    /** The libraries listen on ports from this one. */
    static final int FIRST_PORT = 17_100;

    private static final long LEADERS_MS = 90_000;
    private static final long SPREAD_MS = 20_000;

    @FunctionalInterface
    private interface Library {
        Target start(Options options) throws Exception;
    }

    private static final Map<String, Library> LIBRARIES =
            Map.of("jraft", JRaftCluster::new, "ratis", RatisCluster::new, "aeron", AeronNodes::start);

    private PeerBenchmark() {}

    /** Exits with 1 if the run fails or replicas differ, and with 2 for invalid arguments. */
    public static void main(String[] arguments) {
        Options options = Flags.parseOrExit(Options.class, PeerBenchmark::parse, arguments);
        JsonLine line = new JsonLine()
                .put("workload", options.workload.label())
                .put("groups", options.groups)
                .put("payload", options.payloadBytes)
                .put("window", options.window)
                .put("warmup_s", options.warmupSeconds);
        Benchmark.putEnvironment(line);
        boolean good = false;
        try {
            Directories.makeEmpty(options.directory);
            good = measure(Objects.requireNonNull(LIBRARIES.get(arguments[0])).start(options), options, line);
        } catch (Exception e) {
            e.printStackTrace();
            line.put("failed", e.toString());
        }
        System.out.println(line);
        System.out.flush();
        Runtime.getRuntime().halt(good ? 0 : 1); // closing many groups takes long, and the script deletes the files
    }

    private static Options parse(List<String> arguments) {
        Flags.require(
                !arguments.isEmpty() && LIBRARIES.containsKey(arguments.get(0)),
                "missing library; specify jraft, ratis or aeron");
        Options options = Options.parse(arguments.subList(1, arguments.size()));
        Flags.require(options.workload != Workload.IDLE, "only write and read run on other libraries");
        Flags.require(
                options.caller == Options.Caller.LEADER
                        || (options.caller == Options.Caller.CLIENT
                                && arguments.get(0).equals("ratis")),
                "only Ratis has another caller, which is CLIENT");
        return options;
    }

    private static boolean measure(Target target, Options options, JsonLine line) throws InterruptedException {
        if (!Leaders.await(target, options.groups, LEADERS_MS)) {
            line.put("failed", "not every group has a leader");
            return false;
        }
        line.put("unbalanced", Leaders.spread(target, options.groups, SPREAD_MS));
        return new LoadRun(options, target, () -> -1, () -> -1).run(line);
    }
}
