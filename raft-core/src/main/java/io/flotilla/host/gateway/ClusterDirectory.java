package io.flotilla.host.gateway;

import io.flotilla.FlotillaException;
import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.host.calls.ClientServices.Cluster;
import io.flotilla.host.calls.ClientServices.Server;
import io.flotilla.model.internal.AdvertisedAddress;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import io.flotilla.request.GroupCallRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Tells clients which servers exist, and which one leads a group. Thread safe. */
record ClusterDirectory(GatewayContext host, long windowBytes) {
    private static final int MAX_SERVERS = 256;

    Cluster cluster() {
        List<Server> servers = new ArrayList<>();
        Map<String, String> addresses = host.network().addresses().addresses();
        for (String hostId : addresses.keySet()) {
            Server server = server(hostId, addresses);
            if (!server.address().isEmpty() && servers.size() < MAX_SERVERS) {
                servers.add(server);
            }
        }
        return new Cluster(host.requests().timings().responseTimeoutNs(), windowBytes, servers);
    }

    /**
     * A leader names itself at once. Any other server asks the leader, and waits for one, so that it never sends a
     * client to a leader that is gone.
     */
    CompletableFuture<Server> leader(long groupId, long timeoutNs) {
        FlotillaException refusal = host.requests().refusal(timeoutNs);
        if (refusal != null) {
            throw refusal;
        }
        if (leads(groupId)) {
            return CompletableFuture.completedFuture(server(host.config().hostId()));
        }
        var lookup = new GroupCallRequest<>(groupId, new GroupCall.FindLeader(), timeoutNs, Routing.FORWARD);
        host.requests().offer(lookup);
        return lookup.thenApply(leader -> server(leader.hostId()))
                .exceptionallyCompose(
                        cause -> Futures.toFlotillaException(cause) instanceof FlotillaException.UnknownGroup
                                ? host.missingGroups().explain(groupId).thenCompose(CompletableFuture::failedFuture)
                                : CompletableFuture.failedFuture(cause));
    }

    boolean leads(long groupId) {
        ReplicaHandle local = host.replicas().member(groupId);
        return local != null
                && local.status().isReady()
                && local.leader().hostId().equals(host.config().hostId());
    }

    private Server server(String hostId) {
        return server(hostId, host.network().addresses().addresses());
    }

    private static Server server(String hostId, Map<String, String> addresses) {
        String address = addresses.getOrDefault(hostId, "");
        return new Server(hostId, address.isEmpty() || AdvertisedAddress.problem(address) != null ? "" : address);
    }
}
