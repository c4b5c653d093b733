package io.flotilla.example.benchmark;

import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A host process of {@link FailoverBench} on Flotilla, with the default settings. Its writes come from a client. */
public final class FailoverHost {
    private FailoverHost() {}

    /** See {@link HostProcess} for the arguments. */
    public static void main(String[] arguments) throws IOException {
        int number = Integer.parseInt(arguments[0]);
        int groups = Integer.parseInt(arguments[2]);
        String id = Cluster.hostId(number);
        Map<String, String> addresses = new TreeMap<>();
        Map<Long, String> members = new TreeMap<>();
        for (int i = 0; i < Target.REPLICAS; i++) {
            addresses.put(Cluster.hostId(i), "127.0.0.1:" + arguments[3 + i]);
            members.put(i + 1L, Cluster.hostId(i));
        }
        Wiring wiring = Wiring.real();
        NodeHost host = NodeHost.open(NodeHostConfig.builder(
                        Cluster.DEPLOYMENT, id, Path.of(arguments[1]), wiring.logDb(), wiring.transport())
                .listenAddress("127.0.0.1:" + arguments[3 + number])
                .addresses(addresses)
                .clients(request -> {})
                .build());
        StateMachineFactory factory = StateMachineFactory.concurrent((group, replica) -> new CountingMachine());
        for (long group = 1; group <= groups; group++) {
            host.startReplica(GroupConfig.founding(group, number + 1L, members), factory);
        }
        HostProcess.serve(request -> {
            Stream<LeaderInfo> leaders = LongStream.rangeClosed(1, groups).mapToObj(host::leader);
            return CompletableFuture.completedFuture(
                    request == HostProcess.TERMS
                            ? leaders.mapToLong(LeaderInfo::term).sum()
                            : leaders.filter(each -> each.hostId().equals(id)).count());
        });
    }
}
