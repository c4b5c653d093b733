package io.flotilla.sim.fleet;

import io.flotilla.ClusterClient;
import io.flotilla.config.Limits;
import io.flotilla.sim.ClientNetwork;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.check.Invariant;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A {@link ClusterClient} across its restarts. Each process draws its machine, and its seeds or a load balancer. */
final class FleetClient implements Caller {
    /** The time allowed for a client that reads again to empty a full connection. */
    private static final long DRAIN_MS = 5_000;

    private final Cluster cluster;
    private final String name;
    private final IdentityHashMap<CompletableFuture<?>, String> pending = new IdentityHashMap<>();
    private FleetHost machine;
    private @Nullable ClientProcess running;
    private boolean closing;
    private long backlogUntilMs;
    private long process;

    FleetClient(Cluster cluster, String name) {
        this.cluster = cluster;
        this.name = name;
        this.machine = cluster.hosts.get(0);
    }

    /** Starts a process unless there is one. */
    void open() {
        if (running != null) {
            return;
        }
        FleetHost drawn = cluster.pick(cluster.hosts);
        boolean balanced = cluster.numbers.chance(30);
        List<String> seeds = balanced
                ? List.of(ClientNetwork.BALANCER)
                : cluster.sample(cluster.hosts, cluster.numbers.pick(1, 3)).stream()
                        .map(host -> host + ":1")
                        .toList();
        open(drawn, seeds);
    }

    /** Starts a process. There must be none. */
    void open(FleetHost onMachine, List<String> seeds) {
        machine = onMachine;
        boolean balanced = seeds.contains(ClientNetwork.BALANCER);
        cluster.log("open " + name + " on the machine of " + machine + " with " + seeds);
        cluster.reach(balanced ? "client behind a load balancer" : "client with seeds");
        running = cluster.stage.startClient(
                machine.id, seeds, config -> config.name(name).maxMessageBytes(2 * Limits.MAX_FRAME_BYTES));
        running.network().setOnlyBalancer(balanced);
    }

    /** Injects one fault, which ends by itself. */
    void injectFault() {
        ClientProcess current = running;
        if (current == null || closing) {
            return;
        }
        long ms = cluster.numbers.pick(300, 3_000, 15_000);
        long dice = cluster.numbers.below(10);
        if (dice < 3) {
            cluster.log("reset the connections of " + name);
            current.network().reset();
        } else if (dice < 7) {
            String hostId = cluster.pick(cluster.hosts).id;
            cluster.log("cut " + name + " from " + hostId + " for " + ms + " ms");
            current.network().setCut(hostId, true);
            cluster.after(ms, () -> current.network().setCut(hostId, false));
        } else if (dice < 8) {
            cluster.log(name + " does not read for " + ms + " ms");
            current.network().setReading(false);
            backlogUntilMs = Math.max(backlogUntilMs, cluster.nowMs() + ms + DRAIN_MS);
            cluster.after(ms, () -> current.network().setReading(true));
        } else {
            end();
        }
    }

    /** Whether responses that this client has not read may still occupy a server's memory. */
    boolean mayHaveBacklog(long atMs) {
        return atMs < backlogUntilMs;
    }

    void heal() {
        if (running != null) {
            running.network().heal();
            running.network().setReading(true);
        }
    }

    /** Closes the process, kills it, or cuts its power. */
    void end() {
        if (running != null && !closing) {
            end(running, cluster.numbers.below(3));
        }
    }

    void close() {
        end(Objects.requireNonNull(running), 0);
    }

    private void end(ClientProcess current, long dice) {
        cluster.log((dice == 0 ? "close " : dice == 1 ? "kill " : "crash ") + name);
        if (dice == 0) {
            closing = true;
            current.client().close();
            cluster.require(
                    pending.isEmpty(),
                    Invariant.CALLS_END,
                    () -> name + " closed without answering " + new TreeSet<>(pending.values()));
            closing = false;
        }
        if (dice == 2) {
            current.crash();
        } else {
            current.kill();
        }
        running = null;
        process++;
        backlogUntilMs = 0;
        pending.clear();
    }

    @Override
    public @Nullable ClusterClient node() {
        return running == null ? null : running.client();
    }

    @Override
    public boolean isUp() {
        return running != null && !closing;
    }

    @Override
    public long process() {
        return process;
    }

    @Override
    public long pausedUntilMs() {
        return machine.pausedUntilMs;
    }

    @Override
    public IdentityHashMap<CompletableFuture<?>, String> pending() {
        return pending;
    }

    @Override
    public int number() {
        return machine.number;
    }

    @Override
    public String toString() {
        return name;
    }
}
