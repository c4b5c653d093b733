package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.client.Ops;
import io.flotilla.example.kv.thrift.Comparison;
import io.flotilla.example.kv.thrift.Page;
import io.flotilla.example.kv.thrift.TxnReply;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Transactions and key tags on whole nodes. */
@Tag("long")
@Tag("release")
class TransactionTest extends NodesTestBase {
    private String txn(String json) {
        return nodes.send(1, "POST", "/raft/txn", json.replace('\'', '"'));
    }

    @Test
    void runsOneBranchOnKeysWithOneTag() {
        nodes.start(nodes.members(1) + " --groups=8 --key.tags", 1);
        nodes.start("--join=" + nodes.http(1), 2);
        nodes.stop(2);
        nodes.start("", 2);
        String create =
                "{'if':[{'key':'{u}a','revision':0}],'then':[{'put':'{u}a','val':'1'},{'put':'b{u}','val':'2','ttl':'1h'}],'else':[{'get':'b{u}'}]}";
        assertThat(txn(create)).contains("\"succeeded\":true");
        assertThat(txn(create)).contains("\"succeeded\":false", "\"value\":\"2\"", "ttlMs");
        assertThat(nodes.cli(2, "txn", create.replace('\'', '"')).exitCode()).isEqualTo(3);
        try (KvClient client = nodes.client(2)) {
            List<Comparison> unchanged =
                    List.of(Ops.hasRevision("b{u}", client.get("{u}a").join().getRevision()));
            List<CompletableFuture<TxnReply>> rivals = IntStream.range(0, 20)
                    .mapToObj(i -> client.txn(
                            unchanged, List.of(Ops.remove("b{u}"), Ops.put("{u}" + i, new byte[0])), List.of()))
                    .toList();
            assertThat(rivals).filteredOn(reply -> reply.join().isSucceeded()).hasSize(1);
            Page page = client.scan("{u}", new byte[0], 100).join();
            assertThat(page.getItems()).hasSize(2);
            assertThat(nodes.send(1, "GET", "/raft/watch?cursor=" + page.getCursor()))
                    .startsWith("400")
                    .contains("key tag");
        }
        assertThat(nodes.send(1, "POST", "/raft/join?host=n3&store=1&addr=" + nodes.raft(3)))
                .startsWith("409")
                .contains("key tags");
        assertThat(nodes.send(1, "POST", "/raft/join?host=n3&store=1&keyTags=true&addr=" + nodes.raft(3)))
                .as("a node that does not name its release")
                .startsWith("409")
                .contains("runs a release before 0.13; upgrade it");
    }

    @Test
    void refusesInvalidTransactions() {
        nodes.start(nodes.members(1) + " --groups=8", 1);
        assertThat(txn("{'then':[{'put':'{u}a','val':''}],'else':[{'get':'{u}b'}]}"))
                .startsWith("400")
                .contains("--key.tags");
        assertThat(txn("{}")).startsWith("400").contains("empty");
        assertThat(txn("{'if':[{'key':'a'}]}")).startsWith("400").contains("if[0]: revision");
        assertThat(txn("{'then':[{'delete':'a','ttl':'1s'}]}"))
                .startsWith("400")
                .contains("only a put");
        assertThat(txn("{'if':" + Collections.nCopies(129, "{'key':'a','revision':0}") + "}"))
                .startsWith("413")
                .contains("129 comparisons");
        assertThat(txn("{'then':[{'put':'a','val':'" + "x".repeat(600_000) + "'},{'get':'a'},{'get':'a'}]}"))
                .startsWith("413");
        assertThat(nodes.send(1, "GET", "/raft/keys?sync=true")).contains("\"items\":[]");
        assertThatThrownBy(() -> nodes.launch("--key.tags --join=" + nodes.http(1), 2))
                .hasMessageContaining("omit --key.tags");
        nodes.stop(1);
        assertThatThrownBy(() -> nodes.launch("--key.tags", 1)).hasMessageContaining("key.tags");
    }

    @Test
    void nodesThatDisagreeOnTagsDoNotConnect() {
        String pki = directory.resolve("pki").toString();
        nodes.succeeds(1, "certs", pki, "--nodes=n1=127.0.0.1,n2=127.0.0.1");
        String flags = nodes.members(1, 2)
                + " --groups=1 --replicas=1 --tls.ca=%1$s/ca.pem --tls.cert=%1$s/n#.pem --tls.key=%1$s/n#.key"
                        .formatted(pki);
        nodes.launch(flags + " --key.tags", 1);
        nodes.launch(flags, 2);
        TestNodes.await(() -> assertThat(nodes.send(2, "GET", "/readyz"))
                .contains("deployment mismatch", "same values of deployment and key.tags"));
        nodes.wipe(2);
        nodes.start(flags + " --key.tags", 2);
        assertThat(nodes.send(2, "GET", "/raft/members")).contains("\"flotilla-kv\"");
    }
}
