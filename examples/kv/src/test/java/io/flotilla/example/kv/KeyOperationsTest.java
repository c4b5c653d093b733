package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.client.BatchException;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.client.Ops;
import io.flotilla.example.kv.rpc.ThriftLimits;
import io.flotilla.example.kv.rpc.ThriftServer;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.thrift.Item;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.OpReply;
import io.flotilla.example.kv.thrift.Page;
import io.flotilla.example.kv.thrift.Value;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.transport.TSocket;
import org.apache.thrift.transport.TTransport;
import org.apache.thrift.transport.layered.TFramedTransport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Conditional writes, batches and scans, over HTTP and through the Java client. */
@Tag("long")
class KeyOperationsTest extends NodesTestBase {
    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static KeyValueException failure(CompletableFuture<?> call) {
        return (KeyValueException) call.handle((value, thrown) -> thrown).join();
    }

    @Test
    void conditionalWritesCompareRevisions() {
        nodes.start(nodes.members(1), 1);
        String revision = nodes.request(1, "POST", "/raft/key?key=a&val=1&ifRevision=0", "")
                .headers()
                .firstValue("Flotilla-Revision")
                .orElseThrow();
        assertThat(nodes.send(1, "POST", "/raft/key?key=a&val=2&ifRevision=0"))
                .startsWith("412")
                .contains("\"outcome\":\"not_applied\",\"revision\":" + revision);
        assertThat(nodes.send(1, "POST", "/raft/key?key=a&val=2&ifRevision=")).startsWith("400");
        assertThat(nodes.send(1, "DELETE", "/raft/key?key=a&ifRevision=-1")).startsWith("400");
        nodes.stop(1);
        nodes.start("", 1);
        assertThat(nodes.send(1, "GET", "/raft/key?key=a")).contains("{\"value\":\"1\",\"revision\":" + revision + "}");
        assertThat(nodes.send(1, "DELETE", "/raft/key?key=a&ifRevision=" + revision))
                .startsWith("200");
        assertThat(nodes.send(1, "DELETE", "/raft/key?key=a&ifRevision=" + revision))
                .startsWith("412")
                .contains("\"revision\":0");
    }

    @Test
    void batchOfGetsAppendsNothingToTheLog() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        nodes.fill(1, 2);
        nodes.succeeds(1, "put", "big", "v".repeat(600_000));
        long before = Long.parseLong(nodes.succeeds(1, "put", "last", "v").replaceAll("[^0-9]", ""));

        assertThat(nodes.send(
                        1, "POST", "/raft/batch", "{\"ops\":[{\"get\":\"k1\"},{\"get\":\"none\"},{\"get\":\"k0\"}]}"))
                .matches("(?s)200 .*\"value\":\"1\".*\"revision\":0.*\"value\":\"0\".*");
        assertThat(nodes.send(1, "POST", "/raft/batch", "{\"ops\":[{\"get\":\"big\"},{\"get\":\"big\"}]}"))
                .startsWith("413")
                .contains("get fewer keys");

        assertThat(nodes.succeeds(1, "put", "last", "v")).isEqualTo("OK, revision " + (before + 1) + "\n");
    }

    @Test
    void batchRunsInOrderAndRefusesBadInputWithoutEffect() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        assertThat(
                        nodes.send(
                                1,
                                "POST",
                                "/raft/batch",
                                "{\"ops\":[{\"put\":\"a\",\"valBase64\":\"/wA=\"},{\"get\":\"a\"},{\"delete\":\"a\"},{\"get\":\"a\"}]}"))
                .startsWith("200")
                .contains("\"value\":null,\"valueBase64\":\"/wA=\"", "{\"value\":null,\"revision\":0}]");
        String put = "{\"ops\":[{\"put\":\"x\",\"val\":\"1\"},";
        Map.of(
                        put,
                        "invalid JSON",
                        put + "[".repeat(100_000),
                        "Nesting limit",
                        put + "{\"put\":\"b\"}]}",
                        "ops[1]",
                        put + "{\"get\":\"\"}]}",
                        "key is empty",
                        put + "{\"put\":\"b\",\"val\":1}]}",
                        "must be a string",
                        put + "{\"get\":\"a\",\"get\":\"b\"}]}",
                        "more than once",
                        put + "{\"put\":\"b\",\"valBase64\":\"*\"}]}",
                        "not base64",
                        put + "{\"get\":\"\\ud800\"}]}",
                        "surrogate")
                .forEach((body, cause) -> assertThat(nodes.send(1, "POST", "/raft/batch", body))
                        .startsWith("400")
                        .contains(cause));
        assertThat(nodes.send(1, "POST", "/raft/batch", put + "{\"get\":\"a\"},".repeat(999) + "{\"get\":\"a\"}]}"))
                .startsWith("413");
        assertThat(nodes.send(
                        1,
                        "POST",
                        "/raft/batch",
                        "{\"ops\":[{\"put\":\"big\",\"val\":\"" + "v".repeat(600_000) + "\"}]}"))
                .startsWith("200");
        assertThat(nodes.send(1, "POST", "/raft/batch", put + "{\"get\":\"big\"},{\"get\":\"big\"}]}"))
                .startsWith("413")
                .contains("get fewer keys");
        assertThat(nodes.send(1, "GET", "/raft/key?key=x&sync=true&raw=true")).startsWith("404");
        Stream.of("after=%FF", "after=" + "k".repeat(481), "limit=0", "limit=1001", "cursor=a")
                .forEach(query ->
                        assertThat(nodes.send(1, "GET", "/raft/keys?" + query)).startsWith("400"));
    }

    @Test
    void partlyFailedBatchIsAnErrorWithEachResult() {
        nodes.start(nodes.members(1) + " --groups=2", 1);
        nodes.succeeds(1, "put", "a", "v".repeat(600_000)); // two gets of it exceed the limit of its group
        KeyGroups groups = new KeyGroups(2, false);
        assertThat(groups.groupOf(bytes("d"))).isNotEqualTo(groups.groupOf(bytes("a")));
        String gets = "{\"ops\":[{\"get\":\"a\"},{\"get\":\"a\"},";

        assertThat(nodes.send(1, "POST", "/raft/batch", gets + "{\"put\":\"d\",\"val\":\"1\"}]}"))
                .startsWith("424 {\"code\":424,\"msg\":\"2 of 3 operations failed\",\"outcome\":\"unknown\"")
                .contains("{\"code\":413,", "{\"revision\":");
        assertThat(nodes.send(1, "POST", "/raft/batch", gets + "{\"get\":\"d\"}]}"))
                .startsWith("424")
                .contains("failed\",\"outcome\":\"not_applied\"", "\"value\":\"1\"");
        try (KvClient client = nodes.client(1)) {
            assertThat((Throwable) failure(client.batch(List.of(Ops.get("a"), Ops.get("a"), Ops.put("d", bytes("2"))))))
                    .isInstanceOfSatisfying(BatchException.class, partial -> {
                        assertThat(partial.getOutcome()).hasToString("UNKNOWN");
                        assertThat(partial.replies())
                                .extracting(OpReply::isSetFailure)
                                .containsExactly(true, true, false);
                    });
        }
    }

    @Test
    void partlyFailedBatchThrowsInAGeneratedThriftClient() throws TException {
        nodes.start(nodes.members(1) + " --groups=2", 1);
        nodes.succeeds(1, "put", "a", "v".repeat(600_000));
        String address = nodes.thrift(1);
        int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        try (TTransport transport = new TFramedTransport(new TSocket("127.0.0.1", port))) {
            transport.open();
            KeyValue.Client client = new KeyValue.Client(new TBinaryProtocol(transport));

            assertThatThrownBy(() -> client.batch(List.of(Ops.get("a"), Ops.get("a"), Ops.put("d", bytes("2")))))
                    .isInstanceOfSatisfying(KeyValueException.class, partial -> {
                        assertThat(partial.getMessage()).contains("2 of 3 operations failed", "get fewer keys");
                        assertThat(partial.getOutcome()).hasToString("UNKNOWN");
                        assertThat(partial.isRetryable()).isFalse();
                        assertThat(partial.getReplies())
                                .extracting(OpReply::isSetFailure)
                                .containsExactly(true, true, false);
                    });
            assertThat(client.batch(List.of(Ops.get("d"))).getFirst().getValue())
                    .isEqualTo(bytes("2"));
        }
    }

    @Test
    void scansMatchAModelAcrossMemoryAndDisk() {
        nodes.start(nodes.members(1) + " --groups=11", 1);
        Random random = new Random(7);
        TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        Supplier<String> key = () -> random.ints(1 + random.nextInt(4), 0, 4)
                .mapToObj(List.of("a", "\0", "é", "😀")::get)
                .collect(Collectors.joining());
        try (KvClient client = KvClient.connect(nodes.thrift(1))) {
            for (int round = 0; round < 3; round++) {
                for (int i = 0; i < 100; i++) {
                    String name = key.get();
                    byte[] value = new byte[random.nextInt(20) == 0 ? KvCommand.MAX_VALUE_BYTES : 3];
                    random.nextBytes(value);
                    if (random.nextInt(3) == 0) {
                        client.remove(name).join();
                        model.remove(bytes(name));
                    } else {
                        client.put(name, value).join();
                        model.put(bytes(name), value);
                    }
                }
                for (String prefix : List.of("", "a", key.get())) {
                    List<Item> found = new ArrayList<>();
                    int limit = 1 + random.nextInt(40);
                    for (byte[] after = {}; after != null; ) {
                        Page page = client.scan(prefix, after, limit).join();
                        assertThat(page.getItems()).hasSizeLessThanOrEqualTo(limit);
                        found.addAll(page.getItems());
                        after = page.getNextAfter();
                    }
                    assertThat(found)
                            .extracting(item -> new String(item.getKey(), UTF_8))
                            .isEqualTo(model.keySet().stream()
                                    .map(each -> new String(each, UTF_8))
                                    .filter(each -> each.startsWith(prefix))
                                    .toList());
                    assertThat(found).allMatch(item -> Arrays.equals(item.getValue(), model.get(item.getKey())));
                }
                nodes.stop(1);
                nodes.start("", 1);
                client.get("a").join(); // the client reconnects
            }
        }
    }

    @Test
    void clientPipelinesFailsOverAndDoesNotRepeatRefusedCalls() {
        nodes.start(nodes.members(1, 2, 3), 1, 2, 3);
        try (KvClient client = KvClient.connect(nodes.thrift(8), nodes.thrift(1), nodes.thrift(2))) {
            List<CompletableFuture<Long>> racing = IntStream.range(0, 1000)
                    .mapToObj(i -> client.putIf("lock" + i % 10, bytes("owner"), 0))
                    .toList();
            assertThat(racing.stream().filter(call -> failure(call) == null)).hasSize(10);
            assertThat(racing.stream().map(KeyOperationsTest::failure).filter(Objects::nonNull))
                    .allMatch(mismatch -> mismatch.getRevision() > 0);
            nodes.stop(1);
            Value value = client.get("lock1").join();
            assertThat(client.removeIf("lock1", value.getRevision()).join()).isGreaterThan(value.getRevision());
            List<OpReply> replies = client.batch(List.of(
                            new Op().setKind(OpKind.GET).setKey(bytes("lock1")),
                            new Op().setKind(OpKind.GET).setKey(bytes("lock2"))))
                    .join();
            assertThat(replies).extracting(OpReply::isSetValue).containsExactly(false, true);
            assertThat(failure(client.put("", new byte[1])).isRetryable()).isFalse();
            assertThat(failure(client.put("a", new byte[2 << 20])).getMessage()).contains("too large");
            client.close();
            assertThat(failure(client.get("a")).getMessage()).contains("closed");
        }
    }

    @Test
    void clientDoesNotRepeatAWriteWhoseConnectionBreaks() throws IOException {
        FakeKvService service = new FakeKvService();
        service.heldKey = "held";
        ThriftServer server = ThriftServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1, ThriftLimits.DEFAULT, null, service);
        try (KvClient client = KvClient.connect("127.0.0.1:" + server.port())) {
            CompletableFuture<Long> held = client.put("held", new byte[1]);
            try (server) {
                assertThat(client.put("later", new byte[1]).join())
                        .as("overtakes the first call")
                        .isEqualTo(1);
            }
            assertThat(failure(held).getOutcome()).hasToString("UNKNOWN");
            assertThat(service.held).hasValue(1);
        }
    }
}
