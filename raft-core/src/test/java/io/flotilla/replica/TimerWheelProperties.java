package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class TimerWheelProperties {
    private static final long TICK_NS = TimerWheel.TICK_NS;

    /** Deadlines and pauses reach from the past to several turns of the wheel. */
    @Property(tries = 200)
    void timerFiresOnceAndAtMostOneTickLate(@ForAll long seed) {
        Random random = new Random(seed);
        long nowNs = random.nextInt();
        TimerWheel wheel = new TimerWheel(nowNs);
        List<Scheduled> owners =
                Stream.<Scheduled>generate(() -> new Scheduled() {}).limit(40).toList();
        Map<Scheduled, Long> dueNs = new HashMap<>();
        for (int step = 0; step < 500; step++) {
            Scheduled owner = owners.get(random.nextInt(owners.size()));
            if (dueNs.remove(owner) != null) {
                wheel.remove(owner);
            } else {
                long deadlineNs = nowNs - TICK_NS + duration(random);
                wheel.add(owner, deadlineNs);
                dueNs.put(owner, Math.max(deadlineNs, nowNs));
            }
            if (random.nextInt(5) == 0) {
                nowNs += duration(random);
                long at = nowNs;
                wheel.expire(at, fired -> {
                    assertThat(dueNs.remove(fired)).isLessThanOrEqualTo(at);
                    wheel.remove(fired);
                });
                assertThat(dueNs.values()).allMatch(due -> due + TICK_NS > at);
            }
            assertThat(wheel.count()).isEqualTo(dueNs.size());
        }
    }

    private static long duration(Random random) {
        return random.nextLong((random.nextInt(10) == 0 ? 1_000 : 4) * TICK_NS);
    }
}
