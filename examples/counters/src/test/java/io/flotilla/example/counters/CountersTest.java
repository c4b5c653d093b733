package io.flotilla.example.counters;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.Shards;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class CountersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void eachKeyCountsItsOwnCommands() {
        Shards counters = InMemoryShards.of(new Counters()).shards();
        for (String name : List.of("apples", "pears", "apples")) {
            counters.propose(name.getBytes(UTF_8), new byte[0], TIMEOUT).join();
        }

        assertThat(List.of("apples", "pears", "plums"))
                .map(name -> counters.read(name.getBytes(UTF_8), new byte[0], TIMEOUT)
                        .join())
                .map(count -> ByteBuffer.wrap(count).getLong())
                .containsExactly(2L, 1L, 0L);
    }
}
