package io.flotilla.example.kv.load;

import static io.flotilla.example.kv.load.SmallNode.bytes;
import static io.flotilla.example.kv.load.SmallNode.jsonGets;
import static io.flotilla.example.kv.load.SmallNode.thriftGets;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Large reads, writes, scans and watches from 200 clients, which retry at once. {@code -Dload.seconds=600} sets the
 * duration, and {@code -Dload.collector=G1} the node's garbage collector.
 */
@Tag("long")
@Tag("release")
class MixedLoadTest {
    private static final int CLIENTS = 200;
    private static final List<String> KEYS = SmallNode.keys("doc/", SmallNode.GROUPS);

    /** Text, the longest JSON, bytes that are not UTF-8, and a size of which G1 wastes half a region. */
    private static final List<String> VALUES =
            List.of("x".repeat(990_000), "\0".repeat(990_000), "\u00ff".repeat(990_000), "y".repeat(530_000));

    /** By kind of request and status. */
    private final Map<String, Map<Integer, Integer>> counts = new ConcurrentSkipListMap<>();

    @Test
    void nodeKeepsServing(@TempDir Path directory) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (SmallNode node = new SmallNode(directory, System.getProperty("load.collector", "Serial"))) {
            node.fill(KEYS, VALUES.get(0));
            List<Map.Entry<String, Callable<Integer>>> kinds =
                    List.copyOf(requests(node).entrySet());
            long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("load.seconds", 30));
            List<Future<?>> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                Map.Entry<String, Callable<Integer>> kind = kinds.get(i % kinds.size());
                clients.add(threads.submit(() -> repeat(kind.getKey(), kind.getValue(), endNs)));
            }
            try {
                for (Future<?> client : clients) {
                    client.get();
                }
            } finally {
                counts.forEach((kind, statuses) -> System.out.println(kind + ": " + statuses));
                printHeap(directory.resolve("gc.log"));
                node.assertAlive();
            }

            node.assertServing();
            assertThat(counts)
                    .hasSameSizeAs(kinds)
                    .allSatisfy((kind, statuses) -> assertThat(statuses.keySet())
                            .as(kind)
                            .contains(200)
                            .isSubsetOf(200, 410, 424, 429, 503, 504));
        } finally {
            threads.shutdownNow();
        }
    }

    private boolean repeat(String kind, Callable<Integer> request, long endNs) throws Exception {
        do {
            counts.computeIfAbsent(kind, name -> new ConcurrentSkipListMap<>()).merge(request.call(), 1, Integer::sum);
        } while (System.nanoTime() - endNs < 0);
        return true;
    }

    private static Map<String, Callable<Integer>> requests(SmallNode node) {
        Map<String, Callable<Integer>> kinds = new TreeMap<>();
        kinds.put("HTTP get", () -> node.http("GET", "/raft/key?sync=true&key=" + any(KEYS), ""));
        kinds.put("HTTP put", () -> node.http("POST", "/raft/key?key=" + any(KEYS), "val=" + any(VALUES)));
        kinds.put("HTTP batch", () -> node.http("POST", "/raft/batch", "{\"ops\":[" + jsonGets(eightKeys()) + "]}"));
        kinds.put("HTTP txn", () -> {
            String key = any(KEYS);
            String put = "{\"put\":\"" + key + "\",\"val\":\"" + VALUES.get(0) + "\"}";
            return node.http("POST", "/raft/txn", "{\"then\":[" + jsonGets(List.of(key)) + "," + put + "]}");
        });
        kinds.put("HTTP scan", () -> node.http("GET", "/raft/keys?prefix=doc/&sync=true", ""));
        kinds.put("HTTP wait", () -> node.http("GET", "/raft/key?afterRevision=0&key=" + any(KEYS), ""));
        kinds.put("HTTP watch", () -> watch(node));
        kinds.put("Thrift get", () -> node.thrift(store -> store.get(bytes(any(KEYS)), true)));
        kinds.put("Thrift put", () -> node.thrift(store -> store.put(bytes(any(KEYS)), bytes(any(VALUES)))));
        kinds.put("Thrift batch", () -> node.thrift(store -> store.batch(thriftGets(eightKeys()))));
        kinds.put("Thrift scan", () -> node.thrift(store -> store.scan(bytes("doc/"), bytes(""), 100, false)));
        kinds.put(
                "Thrift watch",
                () -> node.thrift(store -> store.watch(
                        bytes("doc/"),
                        requireNonNull(store.watch(bytes("doc/"), "", 0).getCursor()),
                        1000)));
        return kinds;
    }

    /** Reads events for some seconds. The stream may end earlier, when the watch falls behind the history. */
    private static int watch(SmallNode node) throws IOException {
        try (Socket socket = node.send("GET", "/raft/watch?prefix=doc/", "")) {
            int status = SmallNode.status(socket);
            long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(5);
            byte[] buffer = new byte[1 << 16];
            for (int read = 0; read >= 0 && System.nanoTime() - endNs < 0; ) {
                read = socket.getInputStream().read(buffer);
            }
            return status;
        }
    }

    private static void printHeap(Path gcLog) throws IOException {
        Pattern.compile("Pause Full.*->(\\d+)M")
                .matcher(Files.readString(gcLog))
                .results()
                .mapToInt(match -> Integer.parseInt(match.group(1)))
                .max()
                .ifPresent(most -> System.out.println("MiB of heap after a full collection: at most " + most));
    }

    private static List<String> eightKeys() {
        int first = ThreadLocalRandom.current().nextInt(KEYS.size() - 8);
        return KEYS.subList(first, first + 8);
    }

    private static String any(List<String> choices) {
        return choices.get(ThreadLocalRandom.current().nextInt(choices.size()));
    }
}
