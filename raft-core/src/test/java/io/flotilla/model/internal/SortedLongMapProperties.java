package io.flotilla.model.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class SortedLongMapProperties {
    @Property(tries = 50)
    void mapAndItsCopyBehaveLikeTreeMaps(@ForAll long seed, @ForAll @IntRange(max = 2_000) int puts) {
        SplittableRandom random = new SplittableRandom(seed);
        SortedLongMap map = new SortedLongMap();
        TreeMap<Long, Long> twin = new TreeMap<>();
        fill(map, twin, puts, random);
        SortedLongMap copy = map.copy();
        TreeMap<Long, Long> twinOfCopy = new TreeMap<>(twin);
        fill(map, twin, puts, random);

        compare(map, twin, random);
        compare(copy, twinOfCopy, random);
    }

    private static long key(SplittableRandom random) {
        return random.nextInt(10) == 0 ? random.nextLong() : random.nextLong(-1_500, 1_500);
    }

    private static void fill(SortedLongMap map, SortedMap<Long, Long> twin, int puts, SplittableRandom random) {
        for (int i = 0; i < puts; i++) {
            long key = key(random);
            long value = random.nextLong(-2, 100);
            map.put(key, value);
            twin.put(key, value);
        }
    }

    private static void compare(SortedLongMap map, SortedMap<Long, Long> twin, SplittableRandom random) {
        assertThat(map.isEmpty()).isEqualTo(twin.isEmpty());
        for (long key = -1_501; key <= 1_501; key++) {
            assertThat(map.containsKey(key)).isEqualTo(twin.containsKey(key));
            assertThat(map.get(key)).isEqualTo(twin.getOrDefault(key, 0L));
        }
        for (long first : new long[] {Long.MIN_VALUE, key(random), Long.MAX_VALUE}) {
            assertThat(map.from(first).toList())
                    .isEqualTo(twin.tailMap(first).entrySet().stream()
                            .map(entry -> new SortedLongMap.Entry(entry.getKey(), entry.getValue()))
                            .toList());
        }
    }
}
