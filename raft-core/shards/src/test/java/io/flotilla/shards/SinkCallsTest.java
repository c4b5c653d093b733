package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.shards.events.SinkCalls;
import io.flotilla.shards.format.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sinks that block, on real threads. */
@Tag("slow")
class SinkCallsTest {
    private static final Duration TIMEOUT = Duration.ofMillis(1);

    private final Shards shards = InMemoryShards.of(new Lists()).shards();
    private final List<Event> events = List.of(new Event("1", new byte[1], new byte[0], EventPosition.UNKNOWN));

    @Test
    void lateCallIsInterrupted() throws InterruptedException {
        CountDownLatch interrupted = new CountDownLatch(1);
        SinkCalls calls = new SinkCalls(
                EventSink.forEach(event -> {
                    try {
                        new CountDownLatch(1).await();
                    } finally {
                        interrupted.countDown();
                    }
                }),
                Duration.ofSeconds(1),
                ShardScheduler.SYSTEM,
                Optional::empty);

        assertThat(calls.deliver(events, shards, new AtomicInteger(), () -> false)
                        .join()
                        .failure())
                .contains("has not finished within 1000 ms");
        assertThat(interrupted.await(1, TimeUnit.MINUTES)).isTrue();
        calls.close();
    }

    @Test
    void callsThatIgnoreTheirInterruptTakeFewThreadsAndDelayNoOtherGroup() {
        Semaphore gate = new Semaphore(0);
        Semaphore entered = new Semaphore(0);
        SinkCalls calls = new SinkCalls(
                EventSink.forEach(event -> {
                    if (event.payload().length == 0) {
                        entered.release();
                        gate.acquireUninterruptibly();
                    }
                }),
                Duration.ofMinutes(1),
                ShardScheduler.SYSTEM,
                Optional::empty);
        AtomicInteger blocked = new AtomicInteger();
        for (int i = 0; i < 4; i++) {
            var unused = calls.deliver(events, shards, blocked, () -> false);
        }
        entered.acquireUninterruptibly(4);

        assertThat(calls.deliver(events, shards, blocked, () -> false).join().failure())
                .contains("still block");
        assertThat(calls.deliver(
                                List.of(new Event("2", new byte[1], new byte[1], EventPosition.UNKNOWN)),
                                shards,
                                new AtomicInteger(),
                                () -> false)
                        .join()
                        .accepted())
                .isOne();
        gate.release(4);
        calls.close();
    }

    @Test
    void keyWhoseCallsHangLeavesThreadsForTheRetriesOfOthers() {
        Semaphore gate = new Semaphore(0);
        Semaphore entered = new Semaphore(0);
        EventSink hanging = EventSink.forEach(event -> {
            entered.release();
            gate.acquireUninterruptibly();
        });
        SinkCalls calls = new SinkCalls(
                EventSink.forEach(event -> {}), Duration.ofMinutes(1), ShardScheduler.SYSTEM, Optional::empty);
        AtomicInteger blocked = new AtomicInteger();
        for (int key = 0; key < 3; key++) {
            AtomicInteger own = new AtomicInteger();
            for (int i = 0; i < 2; i++) {
                var unused = calls.retry(hanging, events, shards, blocked, own, () -> false);
            }
            entered.acquireUninterruptibly(2);
            assertThat(calls.retry(hanging, events, shards, blocked, own, () -> false)
                            .join()
                            .cause())
                    .as("a cause lets the handler of undeliverable events run")
                    .hasMessageContaining("still block");
        }

        assertThat(calls.retry(null, events, shards, blocked, new AtomicInteger(), () -> false)
                        .join()
                        .accepted())
                .isOne();
        gate.release(6);
        calls.close();
    }

    @Test
    void callbackThatBlocksDelaysNoDeadline() {
        Semaphore gate = new Semaphore(0);
        CompletableFuture<Boolean> call = new CompletableFuture<>();
        var unused = call.whenComplete((any, failure) -> gate.acquireUninterruptibly());
        CompletableFuture<Boolean> later = new CompletableFuture<>();
        ShardScheduler.SYSTEM.schedule(0, () -> Threads.fail(call, new IllegalStateException()));
        ShardScheduler.SYSTEM.schedule(1, () -> later.complete(true));
        try {
            assertThat(later).succeedsWithin(Duration.ofMinutes(1));
        } finally {
            gate.release();
        }
    }

    @Test
    void atMost32BatchesRunAtOnce() {
        SinkCalls calls = new SinkCalls(null, TIMEOUT, ShardScheduler.SYSTEM, Optional::empty);
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        AtomicInteger begun = new AtomicInteger();

        List<CompletableFuture<Boolean>> all = IntStream.range(0, 1_000)
                .mapToObj(i -> calls.inTurn(() -> {
                    begun.incrementAndGet();
                    return end;
                }))
                .toList();

        assertThat(begun).hasValue(32);
        end.complete(true);
        assertThat(all).allMatch(CompletableFuture::join);
    }
}
