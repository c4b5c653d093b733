package io.flotilla.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class GrowingPoolTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int TASKS = 200;

    @Test
    void threadsOfABurstEndUnderLightTraffic() {
        GrowingPool pool = new GrowingPool("burst-", null);
        try {
            assertThat(waitForTheLastTask(pool)).succeedsWithin(TIMEOUT);
            assertThat(threadsNamed("burst-")).isGreaterThan(TASKS / 2);

            await().pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(5))
                    .atMost(TIMEOUT)
                    .until(() -> {
                        CompletableFuture.runAsync(() -> {}, pool).join();
                        return threadsNamed("burst-") < 10;
                    });
        } finally {
            pool.shutdown();
        }
    }

    @Test
    void queuedTasksRunAfterTheShutdownAndAllThreadsEnd() {
        GrowingPool pool = new GrowingPool("closing-", null);
        CompletableFuture<?> all = waitForTheLastTask(pool);

        pool.shutdown();

        assertThatThrownBy(() -> pool.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        assertThat(all).succeedsWithin(TIMEOUT);
        await().atMost(TIMEOUT).until(() -> threadsNamed("closing-") == 0);
    }

    /** Each task blocks until the last one has started. */
    private static CompletableFuture<?> waitForTheLastTask(GrowingPool pool) {
        AtomicInteger started = new AtomicInteger();
        CompletableFuture<Boolean> all = new CompletableFuture<>();
        for (int i = 0; i < TASKS; i++) {
            pool.execute(() -> {
                if (started.incrementAndGet() == TASKS) {
                    all.complete(true);
                }
                all.join();
            });
        }
        return all;
    }

    private static long threadsNamed(String prefix) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith(prefix))
                .count();
    }
}
