package io.flotilla.host.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MoveBudgetTest {
    @ParameterizedTest(name = "{0} bytes, at most {1} per host: {2} moves")
    @CsvSource({"0, 64, 64", "0, 2, 2", "16777216, 64, 16", "100000000000, 64, 2", "100000000000, 1, 1", "-1, 64, 2"})
    void bytesAndTheConfiguredLimitBoundTheMovesOfAHost(long bytes, int maxMovesPerHost, long expected) {
        Map<Long, Long> sizes = new TreeMap<>();
        LongStream.range(0, bytes < 0 ? 0 : 100).forEach(group -> sizes.put(group, bytes));
        MoveBudget budget =
                new MoveBudget(new PlacementConfig.Balancing(128, maxMovesPerHost, 4, Duration.ZERO), sizes);

        assertThat(LongStream.range(0, 100)
                        .filter(group -> budget.tryAdd(group, List.of("a")))
                        .count())
                .isEqualTo(expected);
        assertThat(budget.tryAdd(100, List.of("b"))).isTrue();
    }
}
