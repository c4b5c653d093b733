package io.flotilla.example.benchmark;

import io.flotilla.ClusterClient;
import io.flotilla.GroupCaller;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Writes to a cluster over TCP: from a client, or from its fourth host, which has no replicas. */
record RemoteCaller(Cluster cluster, GroupCaller caller) implements Target, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    static RemoteCaller of(Cluster cluster, Options options) {
        GroupCaller caller = options.caller == Options.Caller.HOST
                ? cluster.host(REPLICAS)
                : ClusterClient.connect(
                        Cluster.DEPLOYMENT,
                        IntStream.range(0, REPLICAS)
                                .mapToObj(host -> cluster.host(host).localAddress())
                                .toList(),
                        Wiring.tcp());
        return new RemoteCaller(cluster, caller);
    }

    @Override
    public int leader(int group) {
        return cluster.leader(group);
    }

    @Override
    public CompletableFuture<?> propose(int group, int replica, byte[] payload) {
        return caller.propose(Cluster.groupId(group), payload, TIMEOUT);
    }

    @Override
    public CompletableFuture<?> read(int group, int replica) {
        throw new UnsupportedOperationException("only writes are measured from a remote caller");
    }

    @Override
    public CompletableFuture<?> moveLeader(int group, int toReplica) {
        return cluster.moveLeader(group, toReplica);
    }

    @Override
    public Map<String, Long> counters() {
        return cluster.counters();
    }

    @Override
    public long applied(int group, int replica) {
        return cluster.applied(group, replica);
    }

    @Override
    public void close() {
        if (caller instanceof ClusterClient client) {
            client.close();
        }
    }
}
