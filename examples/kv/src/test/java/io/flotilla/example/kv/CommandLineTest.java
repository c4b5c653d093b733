package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.api.Release;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.logdb.internal.ByteViewProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.Txn;

/** The commands, as an operator uses them. */
@Tag("long")
@Tag("release")
class CommandLineTest extends NodesTestBase {
    @Test
    void keysAndAdministration() throws IOException {
        nodes.start(nodes.members(1, 2, 3), 1, 2, 3);
        assertThat(nodes.succeeds(1, "put", "a&b é", "@x+\u001b[0m")).startsWith("OK, revision");
        assertThat(nodes.succeeds(8, "--endpoints=" + nodes.http(8) + "," + nodes.http(2), "get", "a&b é", "--raw"))
                .isEqualTo("@x+\u001b[0m");
        assertThat(nodes.succeeds(3, "scan")).contains("a&b é", "@x+\\x1b[0m");
        assertThat(nodes.fails(3, 1, "put", "a&b é", "2", "--if-revision=0")).contains("has revision");
        nodes.succeeds(1, "del", "a&b é");
        nodes.fails(3, 1, "get", "a&b é");
        nodes.fails(2, 1, "get");
        nodes.fails(2, 1, "drain", "n9");
        nodes.fails(2, 1, "transfer", "99", "n1");
        assertThat(nodes.fails(4, 8, "status")).contains("cannot connect");
        nodes.succeeds(1, "drain", "n2");
        TestNodes.await(() -> assertThat(nodes.succeeds(3, "status"))
                .containsPattern("n2 .* draining +3 +0 ")
                .containsPattern("(?m)^NODE .* VERSION$")
                .containsPattern("(?m)^n2 .* " + Pattern.quote(Release.VERSION) + "$")
                .contains("drain --undo n2"));
        nodes.succeeds(1, "drain", "--undo", "n2");
        TestNodes.await(() -> assertThat(nodes.status(1).nodes())
                .as("leaders are balanced without a configuration")
                .extracting(ClusterStatus.Node::leaders)
                .containsOnly(1));
        TestNodes.await(() -> nodes.succeeds(1, "transfer", "0", "n2"));
        assertThat(nodes.succeeds(1, "members", "--output=json")).contains("\"id\":\"n3\"");
        TestNodes.await(() -> assertThat(nodes.succeeds(1, "config", "--replicas=2", "--dry-run"))
                .contains("3 moves planned"));
        Path file = Files.writeString(directory.resolve("config.json"), nodes.succeeds(1, "config", "--output=json"));
        assertThat(nodes.succeeds(2, "config", "--file=" + file)).contains("Stored version 1");
        assertThat(nodes.fails(1, 2, "config", "--file=" + file)).contains("version 1, not 0");
        assertThat(nodes.succeeds(1, "completion")).contains("complete -F", "--dry-run");
        assertThat(nodes.succeeds(1, "help", "restore")).contains("Example");
    }

    @Test
    void backupIsRestoredBesideTheLiveCluster() throws IOException {
        nodes.start(nodes.members(1, 2), 1, 2);
        nodes.fill(1, 300);
        String file = directory.resolve("backup").toString();
        nodes.succeeds(1, "config", "--replicas=2");
        long revision = nodes.result(1, "/raft/key?key=k1&sync=true")
                .getAsJsonObject()
                .get("revision")
                .getAsLong();
        assertThat(nodes.succeeds(2, "backup", file)).contains("300 keys");
        byte[] good = Files.readAllBytes(Path.of(file));
        BiFunction<String, Integer, String[]> restore = (from, node) -> new String[] {
            "restore",
            from,
            "--deployment=drill",
            "--host.id=n" + node,
            "--data.dir=" + nodes.dataDir(node),
            nodes.members(3, 4, 5)
        };
        byte[] flipped = good.clone();
        flipped[8] = 'x';
        for (byte[] bad : List.of(
                flipped,
                Arrays.copyOf(good, good.length / 2),
                Arrays.copyOf(good, good.length - 1),
                Arrays.copyOf(good, good.length + 1),
                new byte[0],
                "something else".getBytes(UTF_8))) {
            assertThat(nodes.fails(
                            1,
                            1,
                            restore.apply(
                                    Files.write(directory.resolve("bad"), bad).toString(), 3)))
                    .contains("cannot be used");
            assertThat(nodes.dataDir(3)).doesNotExist();
        }
        assertThat(nodes.fails(1, 1, restore.apply(file, 1))).contains("not empty");
        IntStream.of(3, 4, 5).forEach(node -> nodes.succeeds(1, restore.apply(file, node)));
        nodes.start("--replicas=2", 3, 4, 5);
        nodes.assertFilled(4, 300);
        assertThat(nodes.send(5, "GET", "/raft/key?key=k1&sync=true")).contains("\"revision\":" + revision + "}");
        assertThat(Long.parseLong(nodes.succeeds(3, "put", "k1", "new", "--if-revision=" + revision)
                        .replaceAll("[^0-9]", "")))
                .isGreaterThan(1L << 40);
        TestNodes.await(() -> assertThat(nodes.status(3).nodes())
                .extracting(ClusterStatus.Node::replicas)
                .containsExactly(2, 2, 2));
        nodes.assertFilled(1, 300);
        nodes.stop(2);
        assertThat(nodes.fails(4, 1, "backup", file)).contains("is unchanged");
        assertThat(Path.of(file)).hasBinaryContent(good);
    }

    @Test
    void checkNamesAlteredDataAndVerifyNamesDamagedData() throws IOException {
        nodes.start(nodes.members(1, 2, 3), 1, 2, 3);
        nodes.succeeds(1, "put", "key", "precious value");
        assertThat(nodes.succeeds(1, "check")).contains("All replicas of 3 groups agree");
        String dir = "--data.dir=" + nodes.dataDir(2);
        Stream.of("inspect", "verify", "compact")
                .forEach(command -> assertThat(nodes.fails(1, 1, command, dir)).contains("in use"));
        nodes.stop(2);
        TestNodes.await(() -> assertThat(nodes.cli(1, "check").out())
                .contains("3 replicas were not checked")
                .doesNotContain("rebuild"));
        assertThat(nodes.succeeds(1, "verify", dir)).contains("intact");
        assertThat(nodes.succeeds(1, "inspect", dir)).contains("n1,n2,n3");
        Path state = nodes.dataDir(2).resolve("kv/data.mdb");
        String original = Files.readString(state, ISO_8859_1);
        Files.writeString(state, original.replace("precious", "spurious"), ISO_8859_1);
        assertThat(nodes.cli(1, "verify", dir)).satisfies(output -> {
            assertThat(output.exitCode()).isEqualTo(1);
            assertThat(output.out()).contains("checksum");
        });
        Files.writeString(state, original, ISO_8859_1);
        long group = KeyGroups.groupOf("key".getBytes(UTF_8), 3);
        try (Env<DirectBuffer> env = Env.builder(ByteViewProxy.INSTANCE)
                .mapSize(1 << 30)
                .maxDbs(3)
                .open(nodes.dataDir(2).resolve("kv"))) {
            Dbi<DirectBuffer> data =
                    env.dbiBuilder().name("data").defaultComparator().open();
            try (Txn<DirectBuffer> txn = env.txnWrite()) {
                data.drop(txn);
                txn.commit();
            }
        }
        nodes.start("", 2);
        TestNodes.await(() -> {
            TestNodes.Output check = nodes.cli(3, "check");
            assertThat(check.exitCode()).isEqualTo(1);
            assertThat(check.out()).containsPattern(group + " +n2 +differs").doesNotContain("n1", "n3");
        });
    }

    @Test
    void compactReturnsSpaceAndKeepsData() {
        nodes.start(nodes.members(1), 1);
        nodes.fill(1, 100);
        byte[] megabyte = new byte[1_000_000];
        try (KvClient client = KvClient.connect(nodes.thrift(1))) {
            IntStream.range(0, 100).forEach(i -> client.put("big" + i, megabyte).join());
            nodes.stop(1);
            nodes.start("", 1);
            client.get("k1").join();
            IntStream.range(0, 100).forEach(i -> client.remove("big" + i).join());
        }
        TestNodes.await(() -> assertThat(
                        requireNonNull(nodes.status(1).nodes().get(0).report()).reclaimableBytes())
                .isGreaterThan(100_000_000));
        nodes.stop(1);
        for (int again = 0; again < 2; again++) {
            assertThat(JsonParser.parseString(
                                    nodes.succeeds(1, "compact", "--output=json", "--data.dir=" + nodes.dataDir(1)))
                            .getAsJsonObject()
                            .get("bytesAfter")
                            .getAsLong())
                    .isLessThan(64 << 20);
        }
        nodes.start("", 1);
        nodes.assertFilled(1, 100);
        nodes.fill(1, 120);
        nodes.assertFilled(1, 120);
    }
}
