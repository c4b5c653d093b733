package io.flotilla.shards.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.ReplicaRole;
import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.EventHandlers;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A server's stop and the tool's drain wait for a running event handler, on real sockets. */
@Tag("long")
class PlannedStopTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final AtomicInteger calls = new AtomicInteger();
    private final CountDownLatch answered = new CountDownLatch(1);

    /** Each call outlasts half of a round of its drain, which is 2 s in a stop, and 10 s for the tool. */
    @ParameterizedTest
    @CsvSource({"stop, 3", "drain, 6"})
    void runningCallIsNotRepeated(String change, int callSeconds) {
        EventHandlers handlers = EventHandlers.builder()
                .reply(Booking.Charge.class, (charge, event) -> {
                    calls.incrementAndGet();
                    answered.await();
                    return new Booking.Declined();
                })
                .build();
        try (LocalCluster cluster = LocalCluster.start(
                3,
                stores -> ShardService.builder(stores, Entities.of(new Booking(), new Booking.Seat()))
                        .sink(handlers)
                        .build())) {
            var bookings = EntityClient.of(cluster.shards(), Booking.class).withTimeout(TIMEOUT);
            bookings.call("a", new Booking.Book("1A", 50)).join();
            await().atMost(TIMEOUT).until(() -> calls.get() > 0);
            String leader = cluster.ids().stream()
                    .filter(id -> cluster.server(id).host().info().groups().stream()
                            .anyMatch(group ->
                                    Shards.isShard(group.groupId()) && group.replicaRole() == ReplicaRole.LEADER))
                    .findFirst()
                    .orElseThrow();
            Runnable step = change.equals("stop")
                    ? () -> cluster.stop(leader)
                    : () -> ClusterAdmin.of(cluster.client()).drain(leader, TIMEOUT);
            CompletableFuture<?> changed = CompletableFuture.runAsync(step, task -> new Thread(task).start());

            await().during(Duration.ofSeconds(callSeconds)).atMost(TIMEOUT).until(() -> !changed.isDone());
            answered.countDown();
            changed.join();
            await().atMost(TIMEOUT)
                    .until(() -> bookings.query("a", new Booking.Get()).join().status() == Booking.Status.DECLINED);
            assertThat(calls).hasValue(1);
        }
    }
}
