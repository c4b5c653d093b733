package io.flotilla.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.model.MemberRole;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Five simulated hosts, the models of their groups, and a trace of the calls made so far. */
final class Cluster {
    enum HostState {
        UP,
        /** Receives every frame {@link Cluster#LAG_MS} late. Its view is stale, but calls on it must succeed. */
        LAGGING,
        ISOLATED,
        DOWN
    }

    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4", "h5");
    static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** For calls that are expected to time out. */
    static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);
    /** Well below the election timeout. */
    static final long LAG_MS = 100;

    final ClusterSetup setup;
    final Stage stage;
    final List<GroupModel> groups = new ArrayList<>();
    /** Names of the operations and situations that this sequence has exercised. */
    final Set<String> covered = new TreeSet<>();

    private final Map<String, HostState> states = new TreeMap<>();
    private final Map<String, ListMachines> machines = new TreeMap<>();
    private final List<String> trace = new ArrayList<>();
    private int lastCommandId;

    Cluster(ClusterSetup setup) {
        this.setup = setup;
        this.stage =
                new Stage(HOSTS.size(), setup.seed(), EngineConfig.DEFAULT.withApplyWithStep(setup.applyWithStep()));
        HOSTS.forEach(stage::start);
        setup.kinds().forEach(this::bootstrap);
    }

    private void bootstrap(StateMachineKind kind) {
        GroupModel group = new GroupModel(groups.size() + 1, kind);
        Map<Long, String> initial = new TreeMap<>();
        for (int i = 0; i < setup.voters(); i++) {
            initial.put(i + 1L, HOSTS.get((groups.size() + i) % HOSTS.size()));
        }
        initial.forEach((replicaId, host) -> {
            start(group, host, GroupConfig.founding(group.id, replicaId, initial));
            group.members.put(host, MemberRole.VOTER);
        });
        groups.add(group);
    }

    void start(GroupModel group, String host, GroupConfig config) {
        host(host).startReplica(setup.configure(config), machines(group, host).factory());
        group.setState(host, ReplicaState.RUNNING);
    }

    NodeHost host(String host) {
        return stage.host(host);
    }

    static String address(String host) {
        return host + ":1";
    }

    ListMachines machines(GroupModel group, String host) {
        return machines.computeIfAbsent(host + "/" + group.id, key -> new ListMachines(group.kind));
    }

    int nextCommandId() {
        return ++lastCommandId;
    }

    HostState state(String host) {
        return states.getOrDefault(host, HostState.UP);
    }

    /** Records the state and adjusts the host's network links to it. */
    void setState(String host, HostState state) {
        log(host + " is " + state);
        states.put(host, state);
        for (String peer : hosts(other -> !other.equals(host))) {
            boolean cut = state == HostState.ISOLATED || state(peer) == HostState.ISOLATED;
            stage.setCut(host, peer, cut);
            stage.setCut(peer, host, cut);
            stage.setDelay(peer, host, state == HostState.LAGGING ? LAG_MS : 0);
        }
    }

    static List<String> hosts(Predicate<String> filter) {
        return HOSTS.stream().filter(filter).toList();
    }

    boolean isReachable(String host) {
        return state(host) == HostState.UP || state(host) == HostState.LAGGING;
    }

    /** Whether the host is a reachable member with a running replica. */
    boolean serves(GroupModel group, String host) {
        return isReachable(host) && group.members.containsKey(host) && group.state(host) == ReplicaState.RUNNING;
    }

    List<String> serving(GroupModel group) {
        return hosts(host -> serves(group, host));
    }

    boolean hasQuorumWithout(GroupModel group, String lost) {
        return GroupModel.hasQuorum(group.members, host -> serves(group, host) && !host.equals(lost));
    }

    String leader(GroupModel group) {
        return host(serving(group).get(0)).leader(group.id).hostId();
    }

    List<Integer> read(GroupModel group, String host) {
        return ListMachines.ids(await(host(host).read(group.id, ListMachines.QUERY, TIMEOUT)));
    }

    /** Advances time until the call completes. It must succeed. */
    <T> T await(CompletableFuture<T> call) {
        assertThat(stage.runUntil(call::isDone, TIMEOUT.toMillis() + 1_000))
                .as("call completes by its deadline")
                .isTrue();
        return call.join();
    }

    void awaitUntil(String description, BooleanSupplier condition) {
        long deadlineMs = stage.nowMs() + TIMEOUT.toMillis();
        while (!condition.getAsBoolean()) {
            if (stage.nowMs() > deadlineMs) {
                throw new AssertionError("timed out waiting until " + description);
            }
            stage.runFor(10);
        }
    }

    /** Returns the exception that the call throws or that its future fails with. It must fail. */
    <T extends @Nullable Object> FlotillaException failure(Supplier<T> call) {
        Throwable thrown = catchThrowable(() -> {
            if (call.get() instanceof CompletableFuture<?> future) {
                await(future);
            }
        });
        Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        assertThat(cause).as("failure of the call").isInstanceOf(FlotillaException.class);
        return (FlotillaException) Objects.requireNonNull(cause);
    }

    <T extends @Nullable Object> void assertRefused(Class<? extends FlotillaException> type, Supplier<T> call) {
        FlotillaException failure = failure(call);
        assertThat(failure).isInstanceOf(type);
        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    void log(String event) {
        trace.add(stage.nowMs() + " ms: " + event);
    }

    /** Runs the action, and adds the trace and the state of all hosts to a failure. */
    void traced(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | AssertionError e) {
            List<String> lines = new ArrayList<>(List.of(e.toString(), setup.toString()));
            lines.addAll(trace);
            lines.add("Failed at " + stage.nowMs() + " ms with hosts " + states);
            groups.forEach(group -> lines.add(group.toString()));
            stage.hosts().forEach((name, host) -> lines.add(name + ": " + host.health()));
            throw new AssertionError(String.join("\n", lines), e);
        }
    }

    @Override
    public String toString() {
        return setup.toString();
    }
}
