package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The interleavings and limits that {@link ViewProperties} does not reach. */
class EmptyStartsTest extends Replicas {
    private final EmptyStarts starts = new EmptyStarts();

    private void claim(byte[] from, byte[] end) {
        try (var search = starts.search(from, end, 1)) {
            search.emptyUntil(end);
        }
    }

    @Test
    void putDuringASearchLimitsItsClaim() {
        try (var search = starts.search(key(10), key(99), 1)) {
            starts.beforePut(key(5), 2);
            starts.beforePut(key(30), 2);
            search.emptyUntil(key(50));
        }
        assertThat(starts.skip(key(10), 2)).isEqualTo(key(30));
    }

    @Test
    void longKeyIsNeverSkipped() {
        byte[] longKey = Arrays.copyOf(key(30), 1000);
        claim(key(10), key(50));
        starts.beforePut(longKey, 2);

        assertThat(longKey).startsWith(starts.skip(key(10), 2));
    }

    @Test
    void startThatIsUnusedForLongestIsDropped() {
        for (int number = 0; number <= EmptyStarts.MAX_STARTS; number++) {
            claim(key(10L * number), key(10L * number + 5));
            assertThat(starts.skip(key(0), 1)).isEqualTo(key(5));
        }
        assertThat(starts.isKnown(key(10))).isFalse();
    }

    @Test
    void concurrentLookupsSeeTheHeadOfTheirOwnSnapshot() throws Exception {
        Replica replica = open("a");
        byte[] pointer = key(0);
        replica.update(store -> moveHead(store, pointer, 1));
        AtomicBoolean done = new AtomicBoolean();
        var reader = new FutureTask<>(() -> {
            while (!done.get()) {
                replica.read(store ->
                        assertThat(store.scan(key(1), null, 1).get(0).key()).isEqualTo(store.get(pointer)));
            }
            return true;
        });
        new Thread(reader).start();
        try {
            SplittableRandom random = new SplittableRandom(1);
            for (int number = 1; number < 3_000; number++) {
                long head = number + random.nextLong(50); // often before the last head
                replica.update(store -> moveHead(store, pointer, head));
            }
        } finally {
            done.set(true);
            reader.get();
        }
    }

    private static void moveHead(WriteView store, byte[] pointer, long head) {
        store.deleteRange(key(1), null, 2);
        store.put(key(head), key(head));
        store.put(pointer, key(head));
    }
}
