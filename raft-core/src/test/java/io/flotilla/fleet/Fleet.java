package io.flotilla.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Simulated hosts h1 to h5, with four step workers and a resolver for every group. Each replica counts its commands. */
public final class Fleet {
    public static final Duration TIMEOUT = Duration.ofSeconds(10);
    public static final Duration SHORT = Duration.ofMillis(300);

    @SuppressWarnings("MutablePublicArray") // hosts copy each command
    public static final byte[] COMMAND = {1, 2, 3};

    public final Stage stage;
    /** The state on disk, by "host/group". */
    public final Map<String, HostCounter> disks = new TreeMap<>();

    private final StateMachineKind kind;
    /** The hosts on which the factories of {@link #factory} throw. */
    public final Set<String> failingToOpen = new TreeSet<>();

    public boolean cleanupFails;
    /** Adjusts the settings of each new replica. */
    public UnaryOperator<GroupConfig> groupSettings = UnaryOperator.identity();

    /** By host and group. Replace it before the first group is created. */
    public BiFunction<String, Long, StateMachineFactory> machines =
            (host, group) -> disk(host, group).factory();

    public Fleet(StateMachineKind kind) {
        this(kind, (host, config) -> {});
    }

    /** Starts h1 to h4. */
    public Fleet(StateMachineKind kind, BiConsumer<String, NodeHostConfig.Builder> settings) {
        this(new Stage(5, 11, EngineConfig.forProcessors(16)), kind, settings);
    }

    /** Hosts whose state machines can take time, with {@link Stage#block}. */
    public static Fleet blocking(StateMachineKind kind, BiConsumer<String, NodeHostConfig.Builder> settings) {
        Shape shape = Shape.plain()
                .with(Setting.HOSTS, 5)
                .with(Setting.TCP, 0)
                .with(Setting.CPU_US, 0)
                .with(Setting.DISK_US, 1)
                .with(Setting.NET_US, 150)
                .with(Setting.UPDATE_US, 1);
        return new Fleet(
                new Stage(shape, 11, EngineConfig.forProcessors(4), InternalLimits.PRODUCTION), kind, settings);
    }

    private Fleet(Stage stage, StateMachineKind kind, BiConsumer<String, NodeHostConfig.Builder> settings) {
        this.stage = stage;
        this.kind = kind;
        stage.configure(settings.andThen((host, config) -> config.resolver(new ReplicaResolver() {
            @Override
            public StateMachineFactory factory(long groupId) {
                return Fleet.this.factory(host, groupId);
            }

            @Override
            public GroupConfig settings(GroupConfig defaults) {
                return groupSettings.apply(defaults);
            }

            @Override
            public void deleteState(long groupId, long replicaId) throws IOException {
                if (cleanupFails) {
                    throw new IOException("cannot delete");
                }
                disks.remove(host + "/" + groupId);
            }
        })));
        IntStream.rangeClosed(1, 4).forEach(this::start);
    }

    public HostCounter disk(String host, long group) {
        return disks.computeIfAbsent(host + "/" + group, key -> new HostCounter(kind, 0));
    }

    public StateMachineFactory factory(String host, long group) {
        return failingToOpen.contains(host)
                ? StateMachineFactory.inMemory((groupId, replicaId) -> {
                    throw new IOException("too many open files");
                })
                : machines.apply(host, group);
    }

    public NodeHost host(int host) {
        return stage.host("h" + host);
    }

    public void start(int host) {
        assertThat(stage.start("h" + host).groups().startAll(group -> machines.apply("h" + host, group)))
                .isEmpty();
    }

    public void crash(int host) {
        stage.crash("h" + host);
    }

    public void restart(int host) {
        crash(host);
        start(host);
    }

    /** Restarts a host with an empty disk, and lets it meet the others. */
    public void wipe(int host) {
        crash(host);
        stage.wipe("h" + host);
        start(host);
        stage.runFor(2_000);
    }

    /** Wipes a host and adds it to group 1 again. */
    public void rebuild(int host) {
        wipe(host);
        await(host(1).addMember(1, "h" + host, "", TIMEOUT));
    }

    /** Creates a group on the first hosts, led by h1. */
    public Fleet create(long group, int voters) {
        Map<Long, String> members = new TreeMap<>();
        for (long id = 1; id <= voters; id++) {
            members.put(id, "h" + id);
        }
        members.forEach((id, host) -> stage.host(host)
                .startReplica(
                        groupSettings.apply(GroupConfig.founding(group, id, members)), machines.apply(host, group)));
        await(host(1).transferLeadership(group, 1, TIMEOUT));
        members.values().forEach(host -> await(stage.host(host).ready(group, TIMEOUT)));
        return this;
    }

    /** Drops all frames between two hosts without breaking their connections. */
    public void mute(int one, int other) {
        stage.setLoss("h" + one, "h" + other, 100);
        stage.setLoss("h" + other, "h" + one, 100);
    }

    public ProposalResult write(int host) {
        return await(host(host).propose(1, COMMAND, TIMEOUT));
    }

    @Nullable
    public Object count(int host) {
        return await(host(host).read(1, "count", TIMEOUT));
    }

    /** Compacts the log of group 1 on these hosts. */
    public void compact(int... hosts) {
        for (int host : hosts) {
            count(host);
            await(host(host).snapshot(1, TIMEOUT));
            until(() -> host(host).info(1).firstIndex() > 2);
        }
    }

    public void until(BooleanSupplier condition) {
        assertThat(stage.runUntil(condition, 30_000))
                .as(() -> stage.hosts().values().stream()
                        .map(NodeHost::status)
                        .toList()
                        .toString())
                .isTrue();
    }

    public <T> T await(CompletableFuture<T> future) {
        until(future::isDone);
        return future.join();
    }

    public void assertFails(CompletableFuture<?> future, Class<? extends FlotillaException> type, Outcome outcome) {
        assertThat(await(future.<Throwable>handle((value, cause) -> cause)))
                .isInstanceOfSatisfying(
                        type, failure -> assertThat(failure.outcome()).isEqualTo(outcome));
    }
}
