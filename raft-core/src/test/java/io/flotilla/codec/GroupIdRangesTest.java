package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.buffer.ByteView;
import io.flotilla.spi.BadFrameException;
import io.flotilla.testkit.AllocationMeter;
import java.nio.ByteOrder;
import java.util.List;
import java.util.SplittableRandom;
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
    void hundredThousandSparseIdsAreExact() {
        GroupIdRanges ranges = GroupIdRanges.of(
                LongStream.range(0, 100_000).map(i -> 10_000 * i).boxed().toList());

        assertThat(LongStream.range(0, 100_000).map(i -> 10_000 * i))
                .allMatch(id -> ranges.contains(id) && !ranges.contains(id - 1) && !ranges.contains(id + 1));
    }

    @Test
    void oversizedSetLosesPrecisionButNoId() {
        SplittableRandom random = new SplittableRandom(1);
        List<Long> ids = random.longs(100_000).boxed().toList();
        GroupIdRanges ranges = GroupIdRanges.of(ids);

        assertThat(ids).allMatch(ranges::contains);
        assertThat(ranges.length()).isLessThanOrEqualTo(GroupIdRanges.MAX_BYTES + 5);
        assertThat(random.longs(100_000).filter(ranges::contains).count()).isLessThan(100);
        StoredRecord record = new StoredRecord.PeerGroupsRecord("b", ranges);
        assertThat(RecordCodec.decode(RecordCodec.encode(record), StoredRecord.PeerGroupsRecord.class))
                .isEqualTo(record);
    }

    @Test
    void truncatedListIsRejectedBeforeItsBoundsAreAllocated() {
        ByteView header = new ByteView(new byte[Byte.BYTES + Integer.BYTES]);
        header.putInt(Byte.BYTES, GroupIdRanges.MAX_BYTES, ByteOrder.LITTLE_ENDIAN);

        assertThatThrownBy(() -> AllocationMeter.bounded(header.capacity(), Long.BYTES, () -> {
                    PayloadReader body = new PayloadReader();
                    body.wrap(header, 0, header.capacity());
                    GroupIdRanges.read(body);
                }))
                .isInstanceOf(BadFrameException.class)
                .hasMessageContaining("307200 bounds");
    }
}
