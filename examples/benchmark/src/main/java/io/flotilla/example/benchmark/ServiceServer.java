package io.flotilla.example.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.HostInfo;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.File;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** A server process of {@link ServiceBench}. The arguments are its settings file and the number of groups. */
public final class ServiceServer {
    /** The call that returns a {@link Usage}. A request that is not empty collects the garbage first. */
    static final String USAGE = "usage";

    private static final long POLL_MS = 5;

    /**
     * @param heapBytes the live heap; 0 without a collection
     * @param peers the hosts of which it has an address or a record
     * @param ledAtMs the wall clock time at which it last became the leader of group 1
     */
    record Usage(
            long heapBytes,
            long descriptors,
            long clients,
            long peers,
            long elections,
            long asleep,
            long steps,
            long ledAtMs) {}

    private ServiceServer() {}

    public static void main(String[] arguments) throws InterruptedException {
        ServerSettings settings = ServerSettings.load(Path.of(arguments[0]), "");
        AtomicLong ledAtMs = new AtomicLong();
        try (ClusterServer server = ClusterServer.builder(
                        settings, StateMachineFactory.concurrent((group, replica) -> new CountingMachine()))
                .groups(Integer.parseInt(arguments[1]))
                .start()) {
            server.host()
                    .calls()
                    .register(
                            USAGE,
                            ClientAccess.Role.ADMIN,
                            request -> CompletableFuture.supplyAsync(() -> new Gson()
                                    .toJson(usage(server, request.length > 0, ledAtMs.get()))
                                    .getBytes(UTF_8)));
            watchLeader(server.host(), settings.id(), ledAtMs);
        }
    }

    /** Polls until the process is killed, because a listener hears of an election too late to time it. */
    private static void watchLeader(NodeHost host, String id, AtomicLong ledAtMs) throws InterruptedException {
        long term = 0;
        while (true) {
            Thread.sleep(POLL_MS);
            try {
                LeaderInfo leader = host.leader(1);
                if (leader.term() > term && leader.hostId().equals(id)) {
                    term = leader.term();
                    ledAtMs.set(System.currentTimeMillis());
                }
            } catch (FlotillaException.UnknownGroup e) {
                // it is not created yet
            }
        }
    }

    private static Usage usage(ClusterServer server, boolean collect, long ledAtMs) {
        HostInfo info = server.host().info();
        return new Usage(
                collect ? Meter.heapAfterCollections(1) : 0,
                Objects.requireNonNull(new File("/proc/self/fd").list()).length,
                Objects.requireNonNull(info.underWay().get("client_connections")),
                Math.max(info.peers().size(), server.host().addresses().size()),
                info.counters().getOrDefault("campaigns", 0L),
                info.counters().getOrDefault("replicas_asleep", 0L),
                info.counters().getOrDefault("protocol_steps", 0L),
                ledAtMs);
    }
}
