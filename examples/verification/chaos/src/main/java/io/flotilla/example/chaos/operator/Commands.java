package io.flotilla.example.chaos.operator;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.cli.Cli;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs the commands of {@code flotilla-kv} with all nodes as endpoints. */
final class Commands {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(120);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final String DIVERGENCE = "differs at index";

    private Commands() {}

    /**
     * Repeats a command until it succeeds. Throws its last failure after two minutes, or at once if replicas differ.
     */
    static void runUntilSuccess(Deployment deployment, String... arguments) throws IOException {
        long beginNs = System.nanoTime();
        while (true) {
            try {
                runOnce(deployment, arguments);
                return;
            } catch (IOException e) {
                if (System.nanoTime() - beginNs > TIMEOUT_NS
                        || String.valueOf(e.getMessage()).contains(DIVERGENCE)) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
    }

    /** Throws with the command's output unless it succeeds. */
    static void runOnce(Deployment deployment, String... arguments) throws IOException {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        Map<String, String> environment = Map.of("FLOTILLA_ENDPOINTS", String.join(",", deployment.httpAddresses()));
        int code = Cli.run(List.of(arguments), environment, out, out);
        if (code != 0) {
            throw new IOException("flotilla-kv " + String.join(" ", arguments) + " exited with " + code + ": "
                    + output.toString(UTF_8).strip());
        }
    }
}
