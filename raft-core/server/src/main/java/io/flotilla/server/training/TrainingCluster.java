package io.flotilla.server.training;

import static io.flotilla.server.training.TrainingLoad.TIMEOUT;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;

/** The servers of a training run, in this process and on the loopback interface. They read no file of settings. */
public record TrainingCluster(List<ServerSettings> servers) {
    private static final String DEPLOYMENT = "training";

    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);

    /** Three servers in a scratch directory. */
    public static TrainingCluster create(Path directory) throws IOException {
        Map<String, String> members = new TreeMap<>();
        TrainingLoad.freeAddresses(3).forEach(address -> members.put("s" + members.size(), address));
        List<ServerSettings> servers = members.entrySet().stream()
                .map(member -> ServerSettings.builder(directory.resolve(member.getKey()))
                        .deployment(DEPLOYMENT)
                        .id(member.getKey())
                        .listenAddress(member.getValue())
                        .initialMembers(members)
                        .electionTimeout(ELECTION_TIMEOUT)
                        .build())
                .toList();
        return new TrainingCluster(servers);
    }

    /** Starts or restarts the servers, passes a client to {@code work}, and stops them. */
    public void run(Function<ServerSettings, ClusterServer.Builder> builder, Consumer<ClusterClient> work) {
        List<ClusterServer> running = new ArrayList<>();
        try {
            servers.forEach(settings -> running.add(builder.apply(settings).start()));
            running.forEach(server -> server.ready(TIMEOUT).join());
            try (ClusterClient client = ClusterClient.connect(ClientConfig.builder(
                            DEPLOYMENT,
                            List.of(servers.getFirst().listenAddress()),
                            NettyTransport.factory(NettyTransportConfig.loopback()))
                    .build())) {
                work.accept(client);
            }
        } finally {
            try (ExecutorService closing = Executors.newCachedThreadPool()) {
                running.forEach(server -> closing.execute(server::close)); // in turn, the last would wait for a quorum
            }
        }
    }
}
