package io.flotilla.integration.upgrade;

import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.LineServer;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One process of the service. A file beside its data directory says which build it runs. */
public final class OrderServer {
    private static final long GROUP = 1;
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final NodeHost host;

    private OrderServer(NodeHost host) {
        this.host = host;
    }

    /** The arguments are the host id and its data directory. */
    public static void main(String[] args) throws IOException {
        int build = Integer.parseInt(Files.readString(Path.of(args[1] + ".build")));
        StateMachineFactory factory = StateMachineFactory.inMemory((group, replica) -> new Orders(build));
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        var builder = NodeHostConfig.builder("orders", args[0], Path.of(args[1]), LmdbLogDb.factory(), transport);
        builder.applicationVersion(build); // the highest version that this build can apply
        try (NodeHost host = NodeHost.open(builder.resolver(group -> factory).build())) {
            host.groups().startAll(group -> factory).values().forEach(failure -> {
                throw failure;
            });
            new LineServer(host, new OrderServer(host)::execute).run();
        }
    }

    private @Nullable Object execute(String verb, List<String> args) {
        return switch (verb) {
            case "create" -> host.groups().create(GROUP, args, TIMEOUT).join();
            case "place" ->
                host.sessions()
                        .propose(GROUP, Orders.command(Orders.PLACE, Long.parseLong(args.get(0))), TIMEOUT)
                        .join()
                        .value();
            case "cancel" -> cancel(Long.parseLong(args.get(0))).value();
            case "orders" -> host.read(GROUP, "orders", TIMEOUT).join();
            case "snapshot" -> host.snapshot(GROUP, TIMEOUT).join().index();
            case "rebuild" ->
                host.groups().rebuild(GROUP, TIMEOUT.multipliedBy(6)).join();
            case "ready" -> host.ready(GROUP, TIMEOUT).join();
            case "status" -> host.info(GROUP).status();
            default -> throw new IllegalArgumentException("unknown request " + verb);
        };
    }

    private ProposalResult cancel(long order) {
        host.groups().requireVersion(GROUP, 2, TIMEOUT).join(); // Unsupported names the hosts that are behind
        byte[] command = Orders.command(Orders.CANCEL, order);
        return host.sessions().propose(GROUP, command, TIMEOUT).join();
    }
}
