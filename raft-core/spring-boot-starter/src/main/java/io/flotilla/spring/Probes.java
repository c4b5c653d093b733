package io.flotilla.spring;

import io.flotilla.ClusterClient;
import io.flotilla.HostHealth;
import io.flotilla.server.ClusterServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The health of a server or a client, without the types of Actuator, which is optional. Thread safe.
 *
 * @param health can block for {@link #CLIENT_TIMEOUT}
 * @param live false if only a restart or an operator can help
 */
record Probes(Supplier<Report> health, BooleanSupplier live) {
    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(2);

    /** @param status the code of one of Actuator's statuses */
    record Report(String status, Map<String, List<String>> details) {
        Report(String status, List<String> problems, List<String> warnings) {
            this(status, Map.of("problems", problems, "warnings", warnings));
        }
    }

    static Probes of(ClusterServer server) {
        return new Probes(() -> healthOf(server), () -> server.host().health().live());
    }

    /** A client is always live, because it reconnects by itself. */
    static Probes of(ClusterClient client) {
        return new Probes(() -> healthOf(client), () -> true);
    }

    static Probes alwaysUp() {
        return new Probes(() -> new Report("UP", List.of(), List.of()), () -> true);
    }

    String liveness() {
        return live.getAsBoolean() ? "UP" : "DOWN";
    }

    private static Report healthOf(ClusterServer server) {
        HostHealth health = server.health();
        String status = !health.live() ? "DOWN" : health.ready() ? "UP" : "OUT_OF_SERVICE";
        return new Report(status, health.problems(), server.warnings());
    }

    private static Report healthOf(ClusterClient client) {
        try {
            client.name(CLIENT_TIMEOUT).join();
            return new Report("UP", List.of(), client.warnings());
        } catch (CompletionException e) {
            return new Report("DOWN", List.of("no server answers: " + e.getMessage()), client.warnings());
        }
    }
}
