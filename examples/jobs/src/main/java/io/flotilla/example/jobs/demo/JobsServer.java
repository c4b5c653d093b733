package io.flotilla.example.jobs.demo;

import io.flotilla.NodeHost;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.LineServer;
import io.flotilla.example.jobs.Jobs;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One host process of the demo. */
public record JobsServer(NodeHost host) {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** The arguments are the host id and its data directory. */
    public static void main(String[] args) {
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        try (NodeHost host =
                NodeHost.open(NodeHostConfig.builder("jobs", args[0], Path.of(args[1]), LmdbLogDb.factory(), transport)
                        .listenAddress("127.0.0.1:0")
                        .resolver(tenant -> Jobs.QUEUES)
                        .placement(true)
                        .build())) {
            host.groups().startAll(tenant -> Jobs.QUEUES); // health() reports any failure
            host.placement().bootstrap(Hosts.IDS.subList(0, 3));
            new LineServer(host, new JobsServer(host)::execute).run();
        }
    }

    private @Nullable Object execute(String verb, List<String> args) {
        long tenant = args.isEmpty() ? 0 : Long.parseLong(args.get(0));
        Jobs jobs = new Jobs(host, tenant);
        return switch (verb) {
            case "configure" -> configure().version();
            case "create" -> host.groups().create(tenant, TIMEOUT).join();
            case "destroy" -> host.groups().destroy(tenant, TIMEOUT).join();
            case "enqueue" -> jobs.enqueue(args.get(1)).join();
            case "claim" ->
                jobs.claim(Audit.VISIBILITY_MS, 500)
                        .join()
                        .map(job -> job.id() + " " + job.deliveries() + " " + job.payload())
                        .orElse("");
            case "complete" -> jobs.complete(Long.parseLong(args.get(1))).join();
            case "size" -> jobs.size().join();
            case "drain" -> host.drain(TIMEOUT).join();
            case "ready" -> host.health().ready() && host.groups().recorded().size() > 1 && !isRebuilding();
            default -> throw new IllegalArgumentException("unknown request " + verb);
        };
    }

    private boolean isRebuilding() {
        return host.placement().observe(TIMEOUT).join().groups().stream()
                .flatMap(group -> group.replicas().stream())
                .anyMatch(ClusterView.Replica::lost);
    }

    private PlacementConfig configure() {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        Hosts.IDS.forEach(id -> hosts.put(id, new PlacementConfig.Host("", "", false)));
        PlacementConfig stored = host.placement().read(TIMEOUT).join();
        return stored != null
                ? stored
                : host.placement()
                        .update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT)
                        .join();
    }
}
