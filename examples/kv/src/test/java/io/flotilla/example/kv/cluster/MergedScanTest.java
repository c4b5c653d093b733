package io.flotilla.example.kv.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MergedScanTest {
    @Test
    void scanThatWaitsForOneGroupNeedsOnlyOnePageMoreThanItHas() {
        CompletableFuture<KvPage> unavailable = new CompletableFuture<>();
        KvPage.Item item = new KvPage.Item(new byte[] {'a'}, new KvValue(new byte[1000], 1));
        List<Long> needed = new ArrayList<>();

        CompletableFuture<KvPage> result = new MergedScan(
                        KvQuery.Scan.of(new byte[0], new byte[0], 100),
                        new KeyGroups(32, false).groupsOf(KeyFilter.ALL),
                        (group, part) -> group == 3
                                ? unavailable
                                : CompletableFuture.completedFuture(
                                        new KvPage(group == 5 ? List.of(item) : List.of(), false)),
                        needed::add)
                .run();

        assertThat(needed).allMatch(bytes -> bytes <= MergedScan.maxBytes(32)).endsWith((1L << 20) + item.bytes());
        unavailable.complete(new KvPage(List.of(), false));
        assertThat(needed).endsWith((long) item.bytes());
        assertThat(result.join().items()).containsExactly(item);
    }
}
