package io.flotilla.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Groups without progress share half of a host's budget. */
class RequestMemoryTest {
    private static final int KIB = 1 << 10;

    private long nowNs;
    private final RequestMemory memory = new RequestMemory(10_000L * KIB, () -> nowNs);

    @Test
    void thousandsOfStalledGroupsStayWithinTheirShareUntilTheyRecover() {
        List<MemoryLimit> groups = new ArrayList<>();
        for (int id = 0; id < 3000; id++) {
            groups.add(id % 2 == 0 ? memory.remoteGroup(id) : memory.newLimit(1 << 20));
            assertThat(groups.get(id).tryAcquire(KIB)).isTrue();
        }
        assertThat(groups).noneMatch(MemoryLimit::shouldShed);
        nowNs += RequestMemory.STALLED_AFTER_NS;
        assertThat(groups).noneMatch(MemoryLimit::shouldShed);

        for (int round = 0; round < 5; round++) {
            groups.forEach(group -> group.tryAcquire(KIB));
        }

        assertThat(memory.budget().reservedBytes()).isEqualTo(5000L * KIB);
        assertThat(memory.remoteGroup(-1).tryAcquire(1000L * KIB)).isTrue();
        assertThat(memory.remoteGroup(0).tryAcquire(100L * KIB)).isFalse();
        groups.get(0).onProgress();
        assertThat(memory.remoteGroup(0).tryAcquire(100L * KIB)).isTrue();
    }
}
