package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Keys and values at and beyond their limits. */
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
    void aConditionalPutWorksUpToItsLimitAndNamesItBeyond() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        byte[] value = new byte[KvCommand.MAX_VALUE_BYTES];
        try (KvClient client = KvClient.connect(List.of(nodes.thrift(1)), TestNodes.TIMEOUT, null)) {
            assertThat(client.putIf("k".repeat(463), value, 0).join()).isPositive();
            assertThatThrownBy(() -> client.putIf("k".repeat(464), value, 0).join())
                    .hasMessageContaining("1044460 bytes of key and value, but at most 1044459");
        }
        assertThat(nodes.send(
                        1,
                        "POST",
                        "/raft/key?ifRevision=0&key=" + "k".repeat(464),
                        "val=" + "v".repeat(value.length),
                        "Content-Type",
                        "application/x-www-form-urlencoded"))
                .startsWith("413")
                .contains("at most 1044459");
    }
}
