package io.flotilla.example.ondisk.simple;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.ondisk.node.ThreeNodes;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three whole nodes and the test client. */
@Tag("slow")
class SimpleOnDiskTest {
    @Test
    void everyRunOfTheClientAddsFortyFive(@TempDir Path directory) throws Exception {
        List<Long> groups = List.of(234_000L, 234_100L, 234_200L);
        try (var nodes =
                new ThreeNodes<>(directory, groups, settings -> SimpleOnDisk.start(settings, "127.0.0.1", 0))) {
            List<String> addresses = IntStream.range(0, 3)
                    .mapToObj(i -> "127.0.0.1:" + nodes.get(i).port())
                    .toList();

            assertThat(CounterClient.run(addresses)).isEqualTo("{\"code\":0,\"msg\":\"\",\"result\":\"45\"}");
            assertThat(CounterClient.run(addresses)).isEqualTo("{\"code\":0,\"msg\":\"\",\"result\":\"90\"}");
        }
    }
}
