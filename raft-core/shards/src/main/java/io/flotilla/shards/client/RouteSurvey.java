package io.flotilla.shards.client;

import io.flotilla.ClientAccess;
import io.flotilla.ClusterClient;
import io.flotilla.GroupCaller;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the routes without the map. One host asks all hosts which hashes their leaders own. Hosts and groups that do
 * not answer are left out. Both services take an empty request, and answer with a format byte and {@link Ranges}.
 */
public final class RouteSurvey {
    public static final String SERVICE = "shards.routes";
    private static final String LOCAL_SERVICE = "shards.owned";
    private static final int FORMAT = 1;
    private static final Duration HOST_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration GROUP_TIMEOUT = Duration.ofMillis(300);

    private RouteSurvey() {}

    public static void serve(NodeHost host, ShardScheduler scheduler) {
        Shared all = new Shared(scheduler, () -> askHosts(host));
        Shared own = new Shared(scheduler, () -> askLeaders(host));
        host.calls().register(SERVICE, ClientAccess.Role.READER, request -> all.get());
        host.calls().register(LOCAL_SERVICE, request -> own.get());
    }

    /** Returns the group that claims each hash. */
    static CompletableFuture<Ranges> ask(GroupCaller caller, Duration timeout) {
        if (caller instanceof ClusterClient client) {
            return client.call(SERVICE, new byte[0], timeout).thenApply(RouteSurvey::decode);
        }
        return caller instanceof NodeHost host
                ? CompletableFuture.completedFuture(host).thenCompose(RouteSurvey::askHosts)
                : CompletableFuture.completedFuture(Ranges.EMPTY);
    }

    private static CompletableFuture<Ranges> askHosts(NodeHost host) {
        Set<String> hosts = new TreeSet<>(host.addresses().keySet());
        hosts.add(host.info().hostId());
        return union(hosts.stream()
                .map(id -> host.calls()
                        .call(id, LOCAL_SERVICE, new byte[0], HOST_TIMEOUT)
                        .thenApply(RouteSurvey::decode)));
    }

    private static CompletableFuture<Ranges> askLeaders(NodeHost host) {
        return union(host.info().groups().stream()
                .filter(replica -> ShardIds.isShard(replica.groupId()) && replica.replicaRole() == ReplicaRole.LEADER)
                .map(replica -> askLeader(host, replica.groupId())));
    }

    private static CompletableFuture<Ranges> askLeader(NodeHost host, long group) {
        return host.reads()
                .atIndex(group, 0, Opcode.STATE.toBytes(), GROUP_TIMEOUT)
                .thenApply(answer -> ShardState.decode(Envelope.open((byte[]) answer)))
                .thenApply(state ->
                        state.isReconciled() ? Ranges.EMPTY.with(state.owned.of(Ranges.IN), group) : Ranges.EMPTY);
    }

    private static CompletableFuture<Ranges> union(Stream<CompletableFuture<Ranges>> parts) {
        return parts.map(part -> part.exceptionally(failure -> Ranges.EMPTY))
                .reduce(
                        CompletableFuture.completedFuture(Ranges.EMPTY),
                        (all, part) -> all.thenCombine(part, (one, other) -> one.merge(other, Math::max)));
    }

    static byte[] encode(Ranges claims) {
        Wire.Writer out = new Wire.Writer(FORMAT);
        claims.write(out);
        return out.toBytes();
    }

    static Ranges decode(byte[] answer) {
        Wire.Reader in = new Wire.Reader(answer);
        Wire.require(in.unsignedByte() == FORMAT, "the routes have a newer format");
        return Ranges.read(in);
    }

    /** Lets the callers of one second share an answer, because all clients lose the map together. */
    private static final class Shared {
        private final ShardScheduler scheduler;
        private final Supplier<CompletableFuture<Ranges>> source;
        private @Nullable CompletableFuture<byte[]> answer;
        private long askedMs;

        Shared(ShardScheduler scheduler, Supplier<CompletableFuture<Ranges>> source) {
            this.scheduler = scheduler;
            this.source = source;
        }

        synchronized CompletableFuture<byte[]> get() {
            if (answer == null || scheduler.nowMs() - askedMs >= Routes.LATE_MS) {
                askedMs = scheduler.nowMs();
                answer = source.get().thenApply(RouteSurvey::encode);
            }
            return answer;
        }
    }
}
