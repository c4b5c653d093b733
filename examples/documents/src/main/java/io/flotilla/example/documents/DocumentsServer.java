package io.flotilla.example.documents.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.NodeHost;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.documents.Documents;
import io.flotilla.example.infrastructure.LineServer;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One host process of the demo. */
public record DocumentsServer(NodeHost host) {
    private static final long GROUP = 1;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** The arguments are the host id and its data directory. */
    public static void main(String[] args) {
        Path directory = Path.of(args[1]);
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        var config = NodeHostConfig.builder("documents", args[0], directory, LmdbLogDb.factory(), transport);
        config.listenAddress("127.0.0.1:0").maxMessageBytes(8 << 20);
        try (var stores = new RocksDbStores(directory.resolve("state"), 64 << 20)) {
            StateMachineFactory factory = stores.factory((group, replica) -> new Documents());
            try (NodeHost host = NodeHost.open(config.resolver(group -> factory).build())) {
                host.groups().startAll(group -> factory); // health() reports any failure
                new LineServer(host, new DocumentsServer(host)::execute).run();
            }
        }
    }

    private @Nullable Object execute(String verb, List<String> args) {
        return switch (verb) {
            case "create" -> host.groups().create(GROUP, args, TIMEOUT).join();
            case "put" ->
                host.sessions()
                        .propose(GROUP, String.join("\n", args).getBytes(UTF_8), TIMEOUT)
                        .join()
                        .index();
            case "get" ->
                host.read(GROUP, args.get(0), TIMEOUT).join() instanceof byte[] found ? new String(found, UTF_8) : "";
            case "leader" -> host.leader(GROUP).hostId();
            case "first-index" -> host.info(GROUP).firstIndex();
            case "add" ->
                host.addMember(GROUP, args.get(0), "", TIMEOUT).join().voters().size();
            case "check" ->
                host.groups().checkConsistency(GROUP, TIMEOUT).join().isConsistent();
            default -> throw new IllegalArgumentException("unknown request " + verb);
        };
    }
}
