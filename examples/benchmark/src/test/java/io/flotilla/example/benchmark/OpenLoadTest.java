package io.flotilla.example.benchmark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class OpenLoadTest {
    @Test
    void requestsArriveWithoutAnswersAndTheirWaitCounts() throws InterruptedException {
        FakeTarget target = new FakeTarget(1, 0);
        OpenLoad load = new OpenLoad(target, new GroupPicker(1, false), 16, false);

        OpenLoad.Interval running = load.run(1_000, 100);
        assertThat(target.outstanding(0)).isEqualTo(100);
        IntStream.range(0, 99).forEach(i -> target.answerOne());
        OpenLoad.Interval all = load.finish(running, 0);

        assertThat(all.latencies().getTotalCount()).isEqualTo(99);
        assertThat(all.latencies().getMaxValue())
                .as("the first request, in microseconds")
                .isGreaterThan(98_000);
        assertThat(all.errors()).as("the request without an answer").isEqualTo(1);
    }

    @Test
    void zipfPicksEachGroupInInverseProportionToItsRank() {
        GroupPicker picker = new GroupPicker(100, true);
        int[] picks = new int[100];
        IntStream.range(0, 200_000).forEach(i -> picks[picker.next()]++);

        assertThat(picks[1]).isCloseTo(picks[0] / 2, withinPercentage(10));
        assertThat(picks[99]).isCloseTo(picks[0] / 100, withinPercentage(20));
    }
}
