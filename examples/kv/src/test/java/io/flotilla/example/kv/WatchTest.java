package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.cli.Cli;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.client.KvWatch;
import io.flotilla.example.kv.http.HttpLimits;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Value;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Watches and waits on whole nodes. */
@Tag("long")
@Tag("release")
class WatchTest extends NodesTestBase {
    private String scanCursor(int node) {
        return nodes.result(node, "/raft/keys?sync=true")
                .getAsJsonObject()
                .get("cursor")
                .getAsString();
    }

    private static List<String> filled(int count) {
        return IntStream.range(0, count).mapToObj(i -> "put k" + i + "=" + i).toList();
    }

    @Test
    void reportsEffectsAndCannotBeForged() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        nodes.put(1, "key=a0&val=before");
        try (EventReader events = new EventReader(nodes.http(1), "prefix=a")) {
            assertThat(nodes.send(1, "POST", "/raft/key?key=a0&val=x&ifRevision=0"))
                    .startsWith("412");
            assertThat(nodes.send(1, "DELETE", "/raft/key?key=absent")).startsWith("200");
            nodes.put(1, "key=b&val=other");
            nodes.put(1, "key=a%0D%0Aid:+x&val=%0A%0Aevent:+delete&ttl=50ms");
            assertThat(events.take(2)).containsExactly("put a\r\nid: x=\n\nevent: delete", "delete a\r\nid: x");
            nodes.succeeds(
                    1,
                    "txn",
                    "{'then':[{'put':'a1','val':'0'},{'delete':'a0'},{'put':'a1','val':'1'}]}".replace('\'', '"'));
            assertThat(events.take(1)).containsExactly("put a1=1", "delete a0");
        }
        TestNodes.await(() -> assertThat(nodes.metric(1, "watchers") + nodes.metric(1, "watched_groups"))
                .isZero());
    }

    @Test
    void cursorResumesWhileAnyNodeHasTheHistory() throws IOException {
        nodes.start(nodes.members(1, 2, 3), 1, 2, 3);
        String old = scanCursor(1);
        nodes.fill(1, 20);
        nodes.assertFilled(2, 20);
        nodes.stop(2);
        nodes.start("", 2);
        String current;
        try (EventReader events = new EventReader(nodes.http(2), "cursor=ignored", "Last-Event-ID: " + old)) {
            assertThat(events.take(20)).containsExactlyInAnyOrderElementsOf(filled(20));
            current = events.cursor();
        }
        List.of(1, 3).forEach(node -> nodes.assertFilled(node, 20));
        nodes.stop(1, 2, 3);
        nodes.start("", 1, 2, 3);
        assertThat(nodes.fails(7, 1, "watch", "--cursor=" + old)).contains("scan again");
        assertThat(nodes.send(3, "GET", "/raft/watch?cursor=" + old)).startsWith("410");
        try (KvClient client = nodes.client(1);
                EventReader events = new EventReader(nodes.http(3), "cursor=" + current)) {
            assertThatThrownBy(() -> client.watch("", old, ignored -> {}).join())
                    .cause()
                    .matches(cause -> ((KeyValueException) cause).isHistoryGone());
            nodes.put(1, "key=new&val=1");
            assertThat(events.take(1)).containsExactly("put new=1");
            nodes.stop(1, 2);
            assertThat(events.take(1)).containsExactly("error 503");
        }
    }

    @Test
    void firstCursorOfAnIdleClusterSurvivesARestart() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        String cursor = scanCursor(1);
        nodes.stop(1);
        nodes.start("", 1);
        try (EventReader events = new EventReader(nodes.http(1), "cursor=" + cursor)) {
            nodes.put(1, "key=a&val=1");
            assertThat(events.take(1)).containsExactly("put a=1");
        }
    }

    @Test
    void continuesWhileReplicasMoveAwayAndBack() throws IOException {
        nodes.start(nodes.members(1, 2) + " --groups=1", 1, 2);
        try (EventReader events = new EventReader(nodes.http(1), "")) {
            for (int holder : new int[] {2, 1}) {
                nodes.configure(1, "\"replicas\":1,\"pins\":{\"0\":[\"n" + holder + "\"]}");
                TestNodes.await(
                        () -> assertThat(nodes.result(3 - holder, "/raft/info").getAsJsonArray())
                                .isEmpty());
                nodes.fill(2, 5);
                assertThat(events.take(5)).isEqualTo(filled(5));
            }
        }
    }

    @Test
    void clientAndCommandResumeOnAnotherNode() throws Exception {
        nodes.start(nodes.members(1, 2, 3), 1, 2, 3);
        List<String> seen = new CopyOnWriteArrayList<>();
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        List<String> arguments =
                List.of("watch", "--cursor=" + scanCursor(1), "--endpoints=" + nodes.http(1) + "," + nodes.http(2));
        Thread command = new Thread(() -> Cli.run(arguments, Map.of(), out, System.err));
        command.start();
        try (KvClient client = nodes.client(1, 2);
                KvWatch watch = client.watch(
                                "k",
                                events -> requireNonNull(events.getEvents())
                                        .forEach(event -> seen.add(
                                                new String(event.getKey(), UTF_8) + "  " + event.getRevision())))
                        .join()) {
            for (int node = 1; node <= 2; node++) {
                nodes.fill(3, 10);
                nodes.stop(node);
                nodes.fill(3, 10);
                nodes.start("", node);
            }
            TestNodes.await(() -> {
                assertThat(seen).hasSize(40).doesNotHaveDuplicates();
                assertThat(printed.toString(UTF_8).lines().map(line -> line.replaceAll("^put  |  \\d+$", "")))
                        .containsExactlyInAnyOrderElementsOf(seen);
            });
            assertThat(watch.done()).isNotDone();
        } finally {
            command.interrupt();
            command.join();
        }
    }

    @Test
    void waitReturnsAtAChangeOrWithTheUnchangedValue() {
        nodes.start(nodes.members(1), 1);
        try (KvClient client = nodes.client(1)) {
            CompletableFuture<Value> overThrift = client.awaitChange("a", 0, Duration.ofMinutes(5));
            CompletableFuture<String> overHttp = CompletableFuture.supplyAsync(
                    () -> nodes.succeeds(1, "get", "a", "--after-revision=0", "--wait=5m"));
            TestNodes.await(() -> assertThat(nodes.metric(1, "watchers")).isEqualTo(2));
            long revision = client.put("a", new byte[] {'1'}).join();
            assertThat(overThrift)
                    .succeedsWithin(TestNodes.TIMEOUT)
                    .extracting(Value::getRevision)
                    .isEqualTo(revision);
            assertThat(overHttp).succeedsWithin(TestNodes.TIMEOUT).isEqualTo("1");
            long startNs = System.nanoTime();
            assertThat(nodes.send(1, "GET", "/raft/key?key=a&raw=true&wait=200ms&afterRevision=" + revision))
                    .isEqualTo("200 1");
            assertThat(System.nanoTime() - startNs).isGreaterThan(200_000_000L);
            assertThat(nodes.send(1, "GET", "/raft/key?key=a&raw=true&afterRevision=0"))
                    .isEqualTo("200 1");
            CompletableFuture<Value> large = client.awaitChange("a", revision, Duration.ofMinutes(5));
            client.put("a", new byte[100_000], Duration.ofHours(1)).join();
            assertThat(large.join().getValue()).hasSize(100_000);
        }
        for (String query :
                List.of("wait=1s", "afterRevision=-1", "afterRevision=0&wait=5", "afterRevision=0&wait=11m")) {
            assertThat(nodes.send(1, "GET", "/raft/key?key=a&" + query)).startsWith("400");
        }
    }

    @Test
    void refusesDamagedAndForeignCursors() {
        nodes.start(nodes.members(1), 1);
        String cursor = scanCursor(1);
        assertThat(nodes.send(1, "GET", "/raft/watch?cursor=" + cursor.substring(1)))
                .startsWith("400")
                .contains("damaged");
        String ofOneGroup = new WatchCursor(WatchCursor.parse(cursor).clusterId(), 0, new long[1]).encode();
        assertThat(nodes.send(1, "GET", "/raft/watch?cursor=" + ofOneGroup))
                .startsWith("400")
                .contains("key tag");
        nodes.wipe(1);
        nodes.start(nodes.members(1), 1);
        for (String foreign : List.of(cursor, ofOneGroup)) {
            assertThat(nodes.send(1, "GET", "/raft/watch?cursor=" + foreign, "", "Accept", "text/event-stream"))
                    .startsWith("410")
                    .contains("another cluster");
            nodes.fails(7, 1, "watch", "--cursor=" + foreign);
            try (KvClient client = nodes.client(1)) {
                assertThatThrownBy(
                                () -> client.watch("", foreign, ignored -> {}).join())
                        .cause()
                        .matches(cause -> ((KeyValueException) cause).isHistoryGone());
            }
        }
    }

    @Test
    void cursorOfManyGroupsFitsInARequest() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1024", 1);
        String cursor = scanCursor(1);
        nodes.fill(1, 200);
        try (EventReader events = new EventReader(nodes.http(1), "cursor=" + cursor)) {
            assertThat(events.take(200)).containsExactlyInAnyOrderElementsOf(filled(200));
        }
        String longest = new WatchCursor(
                        0, 0, LongStream.range(0, 1024).map(i -> i << 52).toArray())
                .encode();
        assertThat(nodes.send(1, "GET", "/raft/watch?cursor=" + longest, "", "Last-Event-ID", longest))
                .contains("another cluster");
    }

    @Test
    void clientThatStopsReadingIsDisconnectedAndCanResume() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1 --watch.history.bytes=30000000", 1);
        try (KvClient client = nodes.client(1);
                EventReader stalled = new EventReader(nodes.http(1), "")) {
            for (int i = 0; i < 16; i++) {
                client.put("k" + i, "x".repeat(1_000_000).getBytes(UTF_8)).join();
            }
            TestNodes.await(() -> assertThat(nodes.metric(1, "watchers")).isZero());
            assertThat(nodes.metric(1, "watchers_evicted_total")).isOne();
            try (EventReader resumed = new EventReader(nodes.http(1), "cursor=" + stalled.cursor())) {
                assertThat(resumed.take(16).size()).isEqualTo(16);
            }
        }
    }

    @Test
    void watchersDoNotTakeTheSlotsOfOtherRequests() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        List<EventReader> readers = new ArrayList<>();
        try (KvClient client = nodes.client(1)) {
            List<CompletableFuture<Value>> waits = new ArrayList<>();
            while (readers.size() <= HttpLimits.DEFAULT.connections()) {
                readers.add(new EventReader(nodes.http(1), ""));
                waits.add(client.awaitChange("b", 0, Duration.ofMinutes(5)));
            }
            TestNodes.await(() -> assertThat(nodes.metric(1, "watchers")).isEqualTo(2L * readers.size()));
            nodes.succeeds(1, "put", "a", "1");
            for (EventReader reader : readers) {
                assertThat(reader.take(1)).containsExactly("put a=1");
            }
            long revision = client.put("b", new byte[0]).join();
            assertThat(waits).allMatch(wait -> wait.join().getRevision() == revision);
        } finally {
            CloseHelper.closeAll(readers);
        }
    }

    @Test
    void endsWhenItsTokenIsRevoked() throws IOException {
        Path file = Files.writeString(directory.resolve("auth"), "read token reader 0123456789abcdef");
        nodes.start(nodes.members(1) + " --auth.file=" + file, 1);
        nodes.fails(5, 1, "txn", "{\"else\":[{\"delete\":\"a\"}]}", "--token=0123456789abcdef");
        try (EventReader events = new EventReader(nodes.http(1), "", "Authorization: Bearer 0123456789abcdef")) {
            Files.writeString(file, "read token reader fedcba9876543210");
            assertThat(events.take(1)).containsExactly("error 401");
        }
    }

    @Test
    void onlyAnEventSourceGetsCursorsAsEvents() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        try (EventReader plain = new EventReader(nodes.http(1), "prefix=a", "Accept: */*");
                EventReader source = new EventReader(nodes.http(1), "prefix=a", "Accept: text/event-stream")) {
            nodes.put(1, "key=b&val=1");
            assertThat(plain.burst()).isEmpty();
            assertThat(source.burst()).isEmpty();
            assertThat(plain.cursorEvents()).isZero();
            assertThat(source.cursorEvents()).isEqualTo(2);
        }
    }

    @Test
    void blockedListenerOutlastsWritesUnderAnotherPrefix() {
        nodes.start(nodes.members(1) + " --groups=1 --watch.history.bytes=8000000", 1);
        List<Long> seen = new CopyOnWriteArrayList<>();
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        CompletableFuture<Boolean> resume = new CompletableFuture<>();
        try (KvClient client = nodes.client(1);
                KvWatch watch = client.watch("a", events -> {
                            requireNonNull(events.getEvents()).forEach(event -> seen.add(event.getRevision()));
                            sizes.add(events.getEventsSize());
                            resume.join();
                        })
                        .join()) {
            List<Long> written =
                    new ArrayList<>(List.of(client.put("a", new byte[1]).join()));
            TestNodes.await(() -> assertThat(seen).hasSize(1));
            String cursor = watch.cursor();
            for (int i = 0; i < 10; i++) {
                TestNodes.await(() -> assertThat(nodes.metric(1, "watchers")).isPositive());
                client.put("b", new byte[1_000_000]).join();
                written.add(client.put("a", new byte[1]).join());
            }
            for (int i = 0; i < 6; i++) { // more than the client reads ahead
                written.add(client.put("a", new byte[1_000_000]).join());
            }
            assertThat(watch.cursor()).isEqualTo(cursor);
            resume.complete(true);
            TestNodes.await(() -> assertThat(seen).isEqualTo(written));
            assertThat(sizes.get(1)).as("the waiting events arrive in one call").isGreaterThan(2);
        } finally {
            resume.complete(true);
        }
    }

    @Test
    void cursorOfALargerClusterIsGoneAlthoughItExceedsTheLimits() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        String cursor = new WatchCursor(
                        7, 0, LongStream.range(0, WatchCursor.MAX_GROUPS).toArray())
                .encode();
        assertThat(nodes.fails(7, 1, "watch", "--prefix=a", "--cursor=" + cursor))
                .contains("scan again");
        assertThat(nodes.send(1, "GET", "/raft/watch", "", "Last-Event-ID", cursor))
                .startsWith("410");
        assertThat(nodes.send(1, "GET", "/raft/watch", "", "Last-Event-ID", "AQ", "Other", cursor))
                .startsWith("431");
        assertThat(nodes.send(1, "GET", "/raft/keys", "", "Last-Event-ID", cursor))
                .startsWith("431");
        for (String target : List.of("/raft/watch?cursor=x", "/raft/watch?cursor=AQ&prefix=", "/raft/keys?cursor=")) {
            assertThat(nodes.send(1, "GET", target + cursor)).startsWith("414");
        }
    }
}
