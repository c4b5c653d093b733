package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys and values at and beyond their limits. */
@Tag("slow")
class KeyLimitsTest extends NodesTestBase {
    @Test
    void theClientRefusesUnpairedSurrogates() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        byte[] value = {1};
        try (KvClient client = KvClient.connect(List.of(nodes.thrift(1)), TestNodes.TIMEOUT, null)) {
            String pair = Character.toString(0x1f600);
            client.put(pair, value).join();
            for (String key : List.of(pair.substring(0, 1), pair + pair.substring(1))) {
                for (CompletableFuture<?> call : List.<CompletableFuture<?>>of(
                        client.get(key),
                        client.put(key, value),
                        client.putIf(key, value, 0),
                        client.remove(key),
                        client.removeIf(key, 0),
                        client.scan(key, new byte[0], 1))) {
                    assertThatThrownBy(call::join)
                            .hasMessageContaining("unpaired surrogate")
                            .cause()
                            .isInstanceOfSatisfying(
                                    KeyValueException.class,
                                    e -> assertThat(e.getOutcome()).isEqualTo(Outcome.NOT_APPLIED));
                }
            }
            assertThat(client.scan("", new byte[0], 10).join().getItems()).hasSize(1);
        }
    }

    @Test
    void aConditionalPutTakesTheLongestKeyAndValueThroughEveryNode() {
        nodes.start(nodes.members(1, 2) + " --groups=1", 1, 2);
        String key = "k".repeat(KvCommand.MAX_KEY_BYTES);
        byte[] value = new byte[KvCommand.MAX_VALUE_BYTES];
        try (KvClient client = KvClient.connect(List.of(nodes.thrift(1)), TestNodes.TIMEOUT, null)) {
            assertThat(client.putIf(key, value, 0).join()).isPositive();
        }
        for (int node = 1; node <= 2; node++) {
            assertThat(nodes.send(
                            node,
                            "POST",
                            "/raft/key?ifRevision=0&key=" + String.valueOf(node).repeat(key.length()),
                            "val=" + "v".repeat(value.length),
                            "Content-Type",
                            "application/x-www-form-urlencoded"))
                    .startsWith("200");
        }
    }
}
