package io.flotilla.engine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.flotilla.engine.worker.ActiveReplicas;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Work that is given to a pool whose workers are about to park runs exactly once. Uses real threads. Lincheck cannot
 * test this, because the workers park, and a lost wake-up shows only as a delay.
 */
@Tag("slow")
class TaskPoolHandOverTest {
    private static final int ROUNDS = 20_000;
    /** Nothing is done for so long only when nothing will be. */
    private static final long DEADLINE_NS = TimeUnit.SECONDS.toNanos(30);

    private final TaskPool pool = new TaskPool("apply", 2, Long.MAX_VALUE, System::nanoTime);

    @Test
    void workRunsOnceWhenSubmissionRacesWithParking() throws Exception {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        pool.start(new ThreadRunner(System::nanoTime, "hand-over-test"), (agent, e) -> failure.set(e));
        AtomicInteger[] done = {new AtomicInteger(), new AtomicInteger()};
        int[] waitedFor = new int[1];
        Thread second = new Thread(() -> waitedFor[0] = handOver(done[1]));
        second.start();
        assertThat(handOver(done[0])).isEqualTo(ROUNDS);
        second.join();
        assertThat(waitedFor[0]).isEqualTo(ROUNDS);
        assertThat(pool.stop(20_000, ActiveReplicas.stoppedError("this test"))).isTrue();
        assertThat(done[0]).hasValue(ROUNDS);
        assertThat(done[1]).hasValue(ROUNDS);
        assertThat(failure).hasNullValue();
    }

    /** One piece at a time, each as soon as the one before is done; how many were. */
    private int handOver(AtomicInteger done) {
        for (int round = 1; round <= ROUNDS; round++) {
            if (!pool.offer(done::incrementAndGet)) {
                return round - 1;
            }
            long until = System.nanoTime() + DEADLINE_NS;
            while (done.get() < round) {
                if (System.nanoTime() > until) {
                    return round - 1;
                }
                Thread.onSpinWait();
            }
        }
        return ROUNDS;
    }

    @Test
    void workThatWaitsForAnApplyThreadIsDoneBeforeThePoolEnds() throws Exception {
        TaskPool pool = new TaskPool("apply", 1, Long.MAX_VALUE, System::nanoTime);
        pool.start(new ThreadRunner(System::nanoTime, "stop-test"), (agent, cause) -> fail("an agent died", cause));
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        AtomicInteger done = new AtomicInteger();
        pool.offer(() -> {
            begun.countDown();
            await(goOn);
        });
        begun.await();
        AtomicInteger waiting = new AtomicInteger();
        while (waiting.get() < 200) {
            assertThat(pool.offer(done::incrementAndGet)).isTrue();
            waiting.incrementAndGet();
        }
        CompletableFuture<Boolean> ended =
                CompletableFuture.supplyAsync(() -> pool.stop(10_000, ActiveReplicas.stoppedError("the test")));
        // Only when the stop has begun may the thread go on: it ends then with most of it undone.
        Awaitility.await().until(() -> {
            boolean taken = pool.offer(done::incrementAndGet);
            waiting.addAndGet(taken ? 1 : 0);
            return !taken;
        });
        goOn.countDown();
        assertThat(ended.get()).isTrue();
        assertThat(done).hasValue(waiting.get());
        assertThat(pool.offer(done::incrementAndGet)).as("too late").isFalse();
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
