package io.flotilla.shards;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/** Writes to some keys in turn, each only after the last write was acknowledged. So a missing write shows as a hole. */
final class WriteChain {
    static final List<String> KEYS =
            IntStream.range(0, 16).mapToObj(i -> "link" + i).toList();

    /** Takes a key and a request id. */
    private final BiFunction<String, String, CompletableFuture<?>> write;

    private volatile boolean stopped;
    private volatile int acknowledged;
    private volatile int failures;

    WriteChain(BiFunction<String, String, CompletableFuture<?>> write) {
        this.write = write;
        next();
    }

    /** @param writes how many each key has, in the order of {@link #KEYS} */
    static boolean hasHole(List<Long> writes) {
        long all = writes.stream().mapToLong(Long::longValue).sum();
        return IntStream.range(0, KEYS.size())
                .anyMatch(i -> writes.get(i) != (all + KEYS.size() - 1 - i) / KEYS.size());
    }

    int acknowledged() {
        return acknowledged;
    }

    int failures() {
        return failures;
    }

    void stop() {
        stopped = true;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one write is in flight at a time
    private void next() {
        if (!stopped) {
            var unused = write.apply(KEYS.get(acknowledged % KEYS.size()), "chain" + acknowledged)
                    .whenComplete((result, failure) -> {
                        if (failure == null) {
                            acknowledged++;
                        } else {
                            failures++;
                        }
                        next();
                    });
        }
    }
}
