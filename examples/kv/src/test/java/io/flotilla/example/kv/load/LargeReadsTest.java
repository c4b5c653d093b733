package io.flotilla.example.kv.load;

import static io.flotilla.example.kv.load.SmallNode.bytes;
import static io.flotilla.example.kv.load.SmallNode.jsonGets;
import static io.flotilla.example.kv.load.SmallNode.thriftGets;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads within the documented limits do not exhaust the documented heap. */
@Tag("long")
@Tag("release")
class LargeReadsTest {
    private static final List<String> ZEROS = SmallNode.keys("zeros/", 8);
    private static final String ZERO_BATCH = "{\"ops\":[" + jsonGets(ZEROS) + "]}";

    @Test
    void concurrentReadsAreAnsweredOrRefused(@TempDir Path directory) throws Exception {
        List<String> texts = SmallNode.keys("text/", 8);
        try (SmallNode node = new SmallNode(directory, "G1", "--request.timeout=30s")) {
            node.fill(ZEROS, "\0".repeat(990_000));
            node.fill(texts, "x".repeat(990_000));
            node.fill(SmallNode.keys("doc/", SmallNode.GROUPS), "x".repeat(600_000));

            assertAnswered(4, () -> node.http("POST", "/raft/batch", ZERO_BATCH));
            assertAnswered(32, () -> node.http("POST", "/raft/batch", "{\"ops\":[" + jsonGets(texts) + "]}"));
            assertAnswered(32, () -> node.http("GET", "/raft/keys?prefix=doc/&sync=true", ""));
            assertAnswered(32, () -> node.thrift(store -> store.batch(thriftGets(texts))));
            assertAnswered(32, () -> node.thrift(store -> store.scan(bytes("doc/"), bytes(""), 100, true)));
            node.assertServing();
        }
    }

    @Test
    void withoutMemoryEveryLargeReadIsRefusedBeforeItWrites(@TempDir Path directory) throws Exception {
        String key = ZEROS.get(0);
        String ops = "[{\"get\":\"" + key + "\"},{\"delete\":\"" + key + "\"}]";
        List<Op> thriftOps = List.of(new Op(OpKind.GET, bytes(key)), new Op(OpKind.REMOVE, bytes(key)));
        List<Socket> unread = new ArrayList<>();
        try (SmallNode node = new SmallNode(directory, "Serial", "--request.timeout=1s")) {
            node.fill(ZEROS, "\0".repeat(990_000));
            do {
                assertThat(unread).hasSizeLessThan(30);
                unread.add(node.send("POST", "/raft/batch", ZERO_BATCH));
            } while (SmallNode.status(unread.get(unread.size() - 1)) != 429);

            assertThat(statuses(List.of(
                            () -> node.http("GET", "/raft/key?key=" + key, ""),
                            () -> node.http("GET", "/raft/keys", ""),
                            () -> node.http("POST", "/raft/batch", "{\"ops\":" + ops + "}"),
                            () -> node.http("POST", "/raft/txn", "{\"then\":" + ops + "}"),
                            () -> node.thrift(store -> store.get(bytes(key), false)),
                            () -> node.thrift(store -> store.scan(bytes(""), bytes(""), 1, false)),
                            () -> node.thrift(store -> store.batch(thriftOps)),
                            () -> node.thrift(store -> store.txn(List.of(), thriftOps, List.of())))))
                    .containsOnly(429);
            node.awaitStatus(200, "POST", "/raft/batch", "{\"ops\":[{\"put\":\"small\",\"val\":\"1\"}]}");
            assertThat(node.http("GET", "/raft/key?key=small", "")).isEqualTo(200);
            assertThat(node.http("GET", "/raft/keys?prefix=small&sync=true", ""))
                    .isEqualTo(200);
            assertThat(node.http("POST", "/raft/batch", "{\"ops\":[{\"get\":\"small\"}]}"))
                    .isEqualTo(200);
            assertThat(node.http("GET", "/metrics", "")).isEqualTo(200);

            for (Socket socket : unread) {
                socket.close();
            }
            node.awaitStatus(200, "GET", "/raft/key?raw=true&sync=true&key=" + key, "");
            node.assertServing();
        }
    }

    private static void assertAnswered(int clients, Callable<Integer> request) throws Exception {
        assertThat(statuses(Collections.nCopies(clients, request)))
                .contains(200)
                .isSubsetOf(200, 429, 503);
    }

    /** Sends all requests at the same time. */
    private static List<Integer> statuses(List<Callable<Integer>> requests) throws Exception {
        ExecutorService clients = Executors.newCachedThreadPool();
        try {
            List<Integer> statuses = new ArrayList<>();
            for (Future<Integer> answer : clients.invokeAll(requests)) {
                statuses.add(answer.get());
            }
            return statuses;
        } finally {
            clients.shutdownNow();
        }
    }
}
