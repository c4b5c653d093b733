package io.flotilla.fleet;

import io.flotilla.NodeHost;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The base of the test rigs on a {@link Stage}: it finds hosts, and waits in virtual milliseconds. A subclass chooses
 * the hosts' settings and state machines.
 */
public abstract class Rig implements AutoCloseable {
    public final Stage stage;

    private final long waitMs;

    /** @param waitMs how long {@link #until(BooleanSupplier)} and {@link #await} wait */
    protected Rig(Stage stage, long waitMs) {
        this.stage = stage;
        this.waitMs = waitMs;
    }

    /** The shape of {@link Stage#Stage(int, long, io.flotilla.config.EngineConfig)}, for a rig that adjusts it. */
    protected static Shape fastShape(int hostCount) {
        return Shape.plain()
                .with(Setting.HOSTS, hostCount)
                .with(Setting.TCP, 0)
                .with(Setting.CPU_US, 0)
                .with(Setting.DISK_US, 1)
                .with(Setting.NET_US, 150);
    }

    /** The initial members of a group on these hosts, with replica ids from 1. */
    public static Map<Long, String> membersOn(Collection<String> hostIds) {
        Map<Long, String> members = new TreeMap<>();
        hostIds.forEach(hostId -> members.put(members.size() + 1L, hostId));
        return members;
    }

    /** A placement configuration with a registry, and these hosts without addresses or zones. */
    public static PlacementConfig registryOn(List<String> hostIds, int replicas) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        hostIds.forEach(hostId -> hosts.put(hostId, new PlacementConfig.Host("", "", false)));
        return PlacementConfig.ofRegistry(replicas, hosts);
    }

    public NodeHost host(long number) {
        return stage.host("h" + number);
    }

    public NodeHost host(String hostId) {
        return stage.host(hostId);
    }

    /** Fails the test with the message of {@code violation}, unless the condition holds. */
    public void require(boolean holds, Supplier<String> violation) {
        if (!holds) {
            throw new AssertionError(violation.get());
        }
    }

    public void until(BooleanSupplier condition) {
        until(condition, waitMs);
    }

    /** Checks the condition after every step of the simulation. */
    public void until(BooleanSupplier condition, long limitMs) {
        require(stage.runUntil(condition, limitMs), () -> "timed out after " + limitMs + " ms" + describeHosts());
    }

    /** Checks the condition at intervals, because it is costly. */
    protected void poll(String goal, BooleanSupplier condition, long intervalMs, long limitMs) {
        long endMs = stage.nowMs() + limitMs;
        while (!condition.getAsBoolean()) {
            require(stage.nowMs() < endMs, () -> "timed out waiting until " + goal + describeHosts());
            stage.runFor(intervalMs);
        }
    }

    /** Waits for the future, which must succeed. */
    public <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        until(future::isDone);
        return future.join();
    }

    /**
     * Bootstraps a group whose only member is on this host, and lists the peers that are not running only afterwards.
     */
    public void bootstrapAlone(String hostId, long groupId, Runnable start) {
        bootstrapAlone(hostId, groupId, stage.hosts().keySet(), start);
    }

    /** As the other method, with only these peers listed, because a new store waits for each. */
    public void bootstrapAlone(String hostId, long groupId, Collection<String> peers, Runnable start) {
        NodeHost host = host(hostId);
        Map<String, String> all = host.addresses();
        Map<String, String> listed = new TreeMap<>(all);
        listed.keySet().retainAll(peers);
        host.setAddresses(listed);
        start.run();
        await(host.ready(groupId, Duration.ofSeconds(10)));
        host.setAddresses(all);
    }

    /** The status of each running host, on a line of its own. */
    public String describeHosts() {
        return stage.hosts().entrySet().stream()
                .map(host -> "\n" + host.getKey() + ": " + host.getValue().status())
                .collect(Collectors.joining());
    }

    @Override
    public void close() {
        stage.world().end();
    }
}
