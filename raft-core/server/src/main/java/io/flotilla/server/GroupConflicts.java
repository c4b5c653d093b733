package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Finds groups that were bootstrapped more than once under one id. Each of them has its own leader and equal replicas,
 * so no question to a leader reveals the others. Thread safe.
 */
record GroupConflicts(NodeHost host) {
    /** The request is a list of i64 group ids, and the answer has the uid of each, or 0. */
    private static final String SERVICE = "flotilla.server.uids";

    private static final int PAGE = 4_096;
    private static final Duration ASK = Duration.ofSeconds(2);

    void register() {
        host.calls().register(SERVICE, request -> {
            ByteBuffer ids = ByteBuffer.wrap(request);
            ByteBuffer uids = ByteBuffer.allocate(Math.min(request.length / Long.BYTES, PAGE) * Long.BYTES);
            while (uids.hasRemaining()) {
                uids.putLong(host.groups().uid(ids.getLong()));
            }
            return CompletableFuture.completedFuture(uids.array());
        });
    }

    /**
     * Fails with {@code InvalidRequest} if the servers that answer have conflicting replicas of one of these groups.
     */
    CompletableFuture<?> requireNone(List<Long> groups) {
        List<CompletableFuture<?>> pages = new ArrayList<>();
        for (int first = 0; first < groups.size(); first += PAGE) {
            pages.add(compare(groups.subList(first, Math.min(first + PAGE, groups.size()))));
        }
        return CompletableFuture.allOf(pages.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<?> compare(List<Long> groups) {
        ByteBuffer request = ByteBuffer.allocate(groups.size() * Long.BYTES);
        groups.forEach(request::putLong);
        Map<String, ByteBuffer> answers = new ConcurrentSkipListMap<>();
        CompletableFuture<?>[] calls = host.addresses().keySet().stream()
                .map(id -> host.calls()
                        .call(id, SERVICE, request.array(), ASK)
                        .thenAccept(uids -> answers.put(id, ByteBuffer.wrap(uids))))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(calls).handle((all, silent) -> {
            groups.forEach(group -> compareNext(group, answers));
            return groups;
        });
    }

    private static void compareNext(long group, Map<String, ByteBuffer> answers) {
        Map<Long, List<String>> byUid = new LinkedHashMap<>();
        answers.forEach((server, uids) ->
                byUid.computeIfAbsent(uids.getLong(), uid -> new ArrayList<>()).add(server));
        byUid.remove(0L);
        if (byUid.size() > 1) {
            throw conflict(group, byUid.values());
        }
    }

    static FlotillaException conflict(long group, Collection<List<String>> servers) {
        return new FlotillaException.InvalidRequest("there are " + servers.size() + " conflicting groups with the id "
                + group + ", on the servers " + servers + "; keep one, and delete the others with flotilla discard");
    }
}
