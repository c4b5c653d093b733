package io.flotilla.shards.repair;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Wire;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Asks hosts which groups they know to be destroyed. A repair can revive such a group from an outdated replica, and
 * make the registry forget its destruction. The engine destroys it again once it meets one of those hosts.
 */
public final class Tombstones {
    private static final String SERVICE = "shards.destroyed";

    private Tombstones() {}

    public static void serve(NodeHost host) {
        host.calls()
                .register(
                        SERVICE,
                        request -> completedFuture(encode(decode(request).stream()
                                .filter(group -> isDestroyed(host, group))
                                .toList())));
    }

    /**
     * Returns those of the groups that any of the hosts knows to be destroyed.
     *
     * @param needsAllHosts whether to fail unless all hosts answer
     */
    static CompletableFuture<SortedSet<Long>> find(
            NodeHost host,
            Collection<String> hostIds,
            Collection<Long> groups,
            boolean needsAllHosts,
            Duration timeout) {
        List<CompletableFuture<byte[]>> answers = hostIds.stream()
                .map(id -> host.calls().call(id, SERVICE, encode(groups), timeout))
                .map(answer -> needsAllHosts ? answer : answer.exceptionally(failure -> encode(List.of())))
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    SortedSet<Long> destroyed = new TreeSet<>();
                    answers.forEach(answer -> destroyed.addAll(decode(answer.join())));
                    return destroyed;
                });
    }

    private static boolean isDestroyed(NodeHost host, long group) {
        if (hasReplica(host, group)) {
            return false;
        }
        try {
            host.staleRead(group, Opcode.STATE.toBytes()); // without a replica, the call fails at once and says why
            return false;
        } catch (FlotillaException.GroupDestroyed e) {
            return true;
        } catch (FlotillaException.UnknownGroup e) {
            return false;
        }
    }

    private static boolean hasReplica(NodeHost host, long group) {
        try {
            return host.info(group).replicaRole() != ReplicaRole.REMOVED;
        } catch (FlotillaException.UnknownGroup e) {
            return false;
        }
    }

    private static byte[] encode(Collection<Long> groups) {
        Wire.Writer out = new Wire.Writer(0);
        groups.forEach(out::number);
        return out.toBytes();
    }

    private static SortedSet<Long> decode(byte[] bytes) {
        Wire.Reader in = new Wire.Reader(bytes);
        in.unsignedByte();
        SortedSet<Long> groups = new TreeSet<>();
        while (in.hasMore()) {
            groups.add(in.number());
        }
        return groups;
    }
}
