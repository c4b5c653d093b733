package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class GroupIdRangesTest {
    @Test
    void containsExactlyItsIds() {
        List<Long> ids = List.of(9L, Long.MAX_VALUE, 3L, 1L, 2L, 5L, -2L, 8L, Long.MIN_VALUE);
        GroupIdRanges ranges = GroupIdRanges.of(ids);

        assertThat(ids).allMatch(ranges::contains);
        assertThat(LongStream.rangeClosed(-4, 12).filter(ranges::contains))
                .containsExactly(-2L, 1L, 2L, 3L, 5L, 8L, 9L);
    }

    @Test
    void tooManyRangesLoseIdsAndGainNone() {
        GroupIdRanges ranges = GroupIdRanges.of(
                LongStream.range(0, 2_000).map(i -> 2 * i).boxed().toList());

        assertThat(LongStream.range(0, 4_000).filter(ranges::contains))
                .hasSize(GroupIdRanges.MAX_RANGES)
                .allMatch(id -> id % 2 == 0);
    }
}
