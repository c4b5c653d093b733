package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.SoloHost;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportFactory;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An engine thread meets a full heap, and so does each step of the reaction to that. The host must still fail visibly.
 */
class FullHeapTest {
    private static final Duration LONG = Duration.ofHours(1);

    /** The prefix of the roles whose threads cannot read the clock; null while the heap has space. */
    private volatile @Nullable String starved;

    private volatile @Nullable String transportFailure;
    private volatile boolean descriptionsFail;

    @ParameterizedTest
    @ValueSource(strings = {"step", "log"})
    void deathOfAThreadDisablesTheHostAndFailsItsFutures(String role) {
        try (NodeHost host = open()) {
            CompletableFuture<?> waiting = host.reads().atIndex(1, 1000, "count", LONG);
            descriptionsFail = true;
            starved = role;
            CompletableFuture<?> write = host.propose(1, Fleet.COMMAND, LONG, Routing.FORWARD);

            Awaitility.await()
                    .atMost(SoloHost.TIMEOUT)
                    .until(() -> !host.health().live());
            assertThat(host.health().ready()).isFalse();
            starved = null;
            descriptionsFail = false;

            assertUnavailable(waiting);
            assertUnavailable(write);
            assertUnavailable(host.propose(1, Fleet.COMMAND, LONG, Routing.FORWARD));
            assertThat(host.health().breakdown()).contains("Java heap space");
        }
    }

    @Test
    void reactionIsRepeatedUntilTheHeapHasSpace() {
        AtomicInteger refusals = new AtomicInteger();
        Executor completions = work -> {
            if (starved != null && refusals.incrementAndGet() <= 2) {
                throw new FullHeap();
            }
            work.run();
        };
        try (NodeHost host = open(config -> config.completionExecutor(completions))) {
            CompletableFuture<?> waiting = host.reads().atIndex(1, 1000, "count", LONG);
            host.propose(1, Fleet.COMMAND, LONG, Routing.FORWARD).join();
            starved = "step";
            CompletableFuture<?> write = host.propose(1, Fleet.COMMAND, LONG, Routing.FORWARD);

            assertUnavailable(waiting);
            assertUnavailable(write);
        }
    }

    @Test
    void transportThatHasEndedDisablesTheHost() {
        try (NodeHost host = open()) {
            CompletableFuture<?> waiting = host.reads().atIndex(1, 1000, "count", LONG);
            transportFailure = "the event loop has ended";

            assertUnavailable(waiting);
            assertThat(host.health().live()).isFalse();
            assertThat(host.health().breakdown()).isEqualTo("the event loop has ended");
        }
    }

    private static void assertUnavailable(CompletableFuture<?> future) {
        assertThat(future)
                .failsWithin(SoloHost.TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(FlotillaException.Unavailable.class);
    }

    private NodeHost open() {
        return open(config -> {});
    }

    private NodeHost open(Consumer<NodeHostConfig.Builder> settings) {
        TransportFactory transports = (deployment, hostId, address, clock) ->
                failing(CapturedTransport.factory().create(deployment, hostId, address, clock));
        NodeHostConfig.Builder config = NodeHostConfig.builder(
                        "heap", "h1", Path.of("in-memory"), new InMemoryDisk().factory(), transports)
                .listenAddress("h1:1")
                .directoryGuard(directory -> () -> {})
                .clock(this::nanoTime);
        settings.accept(config);
        NodeHost host = NodeHost.open(config.build());
        host.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), CounterMachine.factory());
        host.ready(1, SoloHost.TIMEOUT).join();
        return host;
    }

    private Transport failing(Transport transport) {
        return (Transport) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Transport.class},
                (proxy, method, args) ->
                        method.getName().equals("failure") ? transportFailure : method.invoke(transport, args));
    }

    private long nanoTime() {
        String role = starved;
        if (role != null && Thread.currentThread().getName().startsWith("flotilla-h1-" + role)) {
            throw new FullHeap();
        }
        return System.nanoTime();
    }

    /** Describing it needs memory too. */
    private final class FullHeap extends OutOfMemoryError {
        private static final long serialVersionUID = 1;

        @Override
        public String getMessage() {
            if (descriptionsFail) {
                throw new OutOfMemoryError("no space for a message");
            }
            return "Java heap space";
        }
    }
}
