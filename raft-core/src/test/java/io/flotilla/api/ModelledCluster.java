package io.flotilla.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.fleet.Rig;
import io.flotilla.model.MemberRole;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Five simulated hosts, the models of their groups, and a trace of the calls made so far. */
final class ModelledCluster extends Rig {
    enum HostState {
        UP,
        /** Receives every frame {@code LAG_MS} late. Its view is stale, but calls on it must succeed. */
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
    final List<GroupModel> groups = new ArrayList<>();
    /** Includes the destroyed groups, which have no members. */
    final List<GroupModel> allGroups = new ArrayList<>();
    /** Names of the operations and situations that this sequence has exercised. */
    final Set<String> covered = new TreeSet<>();

    /** Applies to the hosts that are started from now on. */
    @Nullable
    LeaderBalancing balancing;

    private final Map<String, HostObserver> observers = new TreeMap<>();
    private final Map<String, HostState> states = new TreeMap<>();
    private final Map<String, ListMachines> machines = new TreeMap<>();
    private final List<String> trace = new ArrayList<>();
    private int lastCommandId;

    ModelledCluster(ClusterSetup setup) {
        super(
                new Stage(HOSTS.size(), setup.seed(), EngineConfig.DEFAULT.withApplyWithStep(setup.applyWithStep())),
                TIMEOUT.toMillis() + 1_000);
        this.setup = setup;
        stage.configure(this::configure);
        HOSTS.forEach(stage::start);
        for (StateMachineKind kind : setup.kinds()) {
            List<String> hosts = new ArrayList<>(HOSTS);
            Collections.rotate(hosts, -groups.size());
            GroupModel group = addGroup(kind, hosts.subList(0, setup.voters()));
            initialConfigs(group).forEach((host, config) -> start(group, host, config));
        }
    }

    private void configure(String host, NodeHostConfig.Builder config) {
        config.leaderBalancing(balancing);
        if (setup.resolver()) {
            config.resolver(new ModelResolver(this, host));
        }
        if (setup.observed()) {
            HostObserver observer = new HostObserver();
            observers.put(host, observer);
            config.listener(observer).metrics(observer);
        }
    }

    /** Adds a group with an unused id to the model. The caller starts its replicas. */
    GroupModel addGroup(StateMachineKind kind, List<String> voters) {
        GroupModel group = new GroupModel(allGroups.size() + 1, kind);
        voters.forEach(host -> group.members.put(host, MemberRole.VOTER));
        groups.add(group);
        allGroups.add(group);
        return group;
    }

    /** The bootstrap configuration of each member of a new group, by host. */
    Map<String, GroupConfig> initialConfigs(GroupModel group) {
        Map<Long, String> initial = membersOn(group.members.keySet());
        Map<String, GroupConfig> configs = new TreeMap<>();
        initial.forEach((replicaId, host) ->
                configs.put(host, setup.configure(GroupConfig.founding(group.id, replicaId, initial))));
        return configs;
    }

    /** The ids of the groups whose replica on this host is quarantined. */
    Set<Long> quarantinedOn(String host) {
        return allGroups.stream()
                .filter(group -> group.state(host) == ReplicaState.QUARANTINED)
                .map(group -> group.id)
                .collect(Collectors.toSet());
    }

    GroupModel group(long id) {
        return allGroups.get((int) id - 1);
    }

    HostObserver observer(String host) {
        return Objects.requireNonNull(observers.get(host));
    }

    boolean isRecorded(GroupModel group, String host) {
        return host(host).groups().recorded().stream().anyMatch(replica -> replica.groupId() == group.id);
    }

    void start(GroupModel group, String host, GroupConfig config) {
        host(host).startReplica(setup.configure(config), machines(group, host).factory());
        group.setState(host, ReplicaState.RUNNING);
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
    boolean isActive(GroupModel group, String host) {
        return isReachable(host) && group.members.containsKey(host) && group.state(host) == ReplicaState.RUNNING;
    }

    /** Whether the host is an active member with the group's data. */
    boolean serves(GroupModel group, String host) {
        return isActive(group, host) && !group.isWitness(host);
    }

    /** Whether the host must accept calls that are routed to the leader. */
    boolean routes(GroupModel group, String host) {
        return isReachable(host) && group.state(host) != ReplicaState.QUARANTINED;
    }

    List<String> active(GroupModel group) {
        return hosts(host -> isActive(group, host));
    }

    List<String> servingVoters(GroupModel group) {
        return hosts(host -> serves(group, host) && group.isVoter(host));
    }

    List<String> serving(GroupModel group) {
        return hosts(host -> serves(group, host));
    }

    boolean hasQuorumWithout(GroupModel group, String lost) {
        return GroupModel.hasQuorum(group.members, host -> isActive(group, host) && !host.equals(lost));
    }

    String leader(GroupModel group) {
        return host(serving(group).get(0)).leader(group.id).hostId();
    }

    List<Integer> read(GroupModel group, String host) {
        return ListMachines.ids(await(host(host).read(group.id, ListMachines.QUERY, TIMEOUT)));
    }

    /** Advances time until the call completes, and returns whether it succeeded. */
    boolean succeeds(CompletableFuture<?> call) {
        return await(call.handle((result, failure) -> failure == null));
    }

    void awaitUntil(String description, BooleanSupplier condition) {
        poll(description, condition, 10, TIMEOUT.toMillis());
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
            allGroups.forEach(group -> lines.add(group.toString()));
            stage.hosts().forEach((name, host) -> lines.add(name + ": " + host.health()));
            throw new AssertionError(String.join("\n", lines), e);
        }
    }

    @Override
    public String toString() {
        return setup.toString();
    }
}
