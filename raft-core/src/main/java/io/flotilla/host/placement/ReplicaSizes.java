package io.flotilla.host.placement;

import io.flotilla.host.replicas.ReplicaRegistry;
import io.flotilla.placement.ClusterView;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Futures;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/** Asks the leaders of groups how many bytes a new member would have to receive. */
final class ReplicaSizes {
    /** The request holds group ids, and the answer a size for each, negative if it is unknown. All are big-endian i64. */
    static final String SERVICE = "flotilla.placement.sizes";

    private static final int MAX_GROUPS_PER_HOST = 4096;

    private ReplicaSizes() {}

    static CompletableFuture<byte[]> serve(ReplicaRegistry replicas, byte[] request) {
        ByteBuffer groups = ByteBuffer.wrap(request);
        ByteBuffer sizes = ByteBuffer.allocate(request.length);
        while (groups.remaining() >= Long.BYTES) {
            ReplicaHandle handle = replicas.get(groups.getLong());
            sizes.putLong(handle == null ? -1 : handle.estimatedBytes());
        }
        return CompletableFuture.completedFuture(sizes.array());
    }

    /** The sizes by group id. Never fails: it omits the groups whose leader is silent or runs an older release. */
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
            ByteBuffer request = ByteBuffer.allocate(Long.BYTES * ids.size());
            ids.forEach(request::putLong);
            answers.add(host.hostCalls()
                    .call(leader, SERVICE, request.array(), host.requests().attemptTimeout())
                    .thenApply(ByteBuffer::wrap)
                    .thenAccept(answer -> ids.forEach(id -> sizes.put(id, answer.getLong()))));
        });
        return Futures.allSettled(answers).thenApply(done -> {
            sizes.values().removeIf(size -> size < 0);
            return sizes;
        });
    }
}
