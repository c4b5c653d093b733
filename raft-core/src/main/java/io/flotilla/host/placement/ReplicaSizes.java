package io.flotilla.host.placement;

import io.flotilla.host.calls.HostService;
import io.flotilla.host.calls.ServiceCodec;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.placement.ClusterView;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/** Asks the leaders of groups how many bytes a new member would have to receive. */
final class ReplicaSizes {
    /**
     * The request holds group ids, and the answer a size for each, negative if it is unknown. All are big-endian i64.
     */
    static final HostService<List<Long>, List<Long>> SERVICE =
            new HostService<>("flotilla.placement.sizes", ServiceCodec.LONG.repeated(), ServiceCodec.LONG.repeated());

    private static final int MAX_GROUPS_PER_HOST = 4096;

    private ReplicaSizes() {}

    static CompletableFuture<List<Long>> serve(LocalReplicas replicas, List<Long> groupIds) {
        return CompletableFuture.completedFuture(groupIds.stream()
                .map(id -> {
                    ReplicaHandle handle = replicas.get(id);
                    return handle == null ? -1 : handle.estimatedBytes();
                })
                .toList());
    }

    /** The sizes by group id. Never fails: it omits the groups whose leader is silent. */
    static CompletableFuture<Map<Long, Long>> fetch(PlacementContext host, List<ClusterView.Group> groups) {
        Map<String, List<Long>> byLeader = new TreeMap<>();
        groups.stream()
                .filter(group -> !group.leader().isEmpty())
                .forEach(group -> byLeader.computeIfAbsent(group.leader(), unused -> new ArrayList<>())
                        .add(group.groupId()));
        Map<Long, Long> sizes = new ConcurrentSkipListMap<>();
        List<CompletableFuture<?>> answers = new ArrayList<>();
        byLeader.forEach((leader, all) -> {
            List<Long> ids = all.subList(0, Math.min(MAX_GROUPS_PER_HOST, all.size()));

            answers.add(host.hostCalls()
                    .call(leader, SERVICE, ids, host.requests().attemptTimeout())
                    .thenApply(List::iterator)
                    .thenAccept(answer -> ids.forEach(id -> sizes.put(id, answer.next()))));
        });
        return Futures.allSettled(answers).thenApply(done -> {
            sizes.values().removeIf(size -> size < 0);
            return sizes;
        });
    }
}
