package io.flotilla.shards.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.EventHandlers;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.testkit.Booking.Book;
import io.flotilla.shards.testkit.Booking.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class BookingTest {
    private static final Entities SERVICE = Entities.of(new Booking(), new Booking.Seat());

    @Test
    void secondBookingOfASeatIsChargedAndRefundedOnce() {
        Provider provider = new Provider(() -> {});
        var handlers = Booking.handlers(provider);
        var memory = InMemoryShards.of(SERVICE);
        var bookings = EntityClient.of(memory.shards(), Booking.class);
        bookings.call("0", new Book("1A", 50)).join();
        bookings.call("1", new Book("1A", 50)).join();
        bookings.call("2", new Book("2A", Provider.LIMIT_CENTS + 1)).join();

        for (int step = 0; step < 2; step++) { // the charges, and then the refund
            assertThatThrownBy(() -> memory.deliverTo(handlers)).hasCauseInstanceOf(IOException.class);
            memory.deliverTo(handlers);
            memory.deliverMessages();
        }

        assertThat(statusesOf(bookings, 3)).containsExactlyInAnyOrder(Status.PAID, Status.REFUNDED, Status.DECLINED);
        assertThat(provider.payments).hasSize(2);
        assertThat(provider.refunds).hasSize(1);
    }

    @Test
    void invalidReplyFailsEachDeliveryWithItsOwnCause() {
        var handlers = EventHandlers.builder()
                .reply(Booking.Charge.class, (charge, event) -> new Booking.Paid("x".repeat(300_000)))
                .build();
        var memory = InMemoryShards.of(SERVICE);
        EntityClient.of(memory.shards(), Booking.class)
                .call("0", new Book("1A", 50))
                .join();

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThatThrownBy(() -> memory.deliverTo(handlers))
                    .cause()
                    .hasMessageStartingWith("a message may have 262144 bytes");
        }
    }

    /** The provider answers only once it has twenty calls at a time. */
    @Test
    @Tag("slow")
    void blockedProviderHoldsNoOtherKeyAndARestartRepeatsNoCharge() {
        CountDownLatch calls = new CountDownLatch(20);
        Provider provider = new Provider(() -> {
            calls.countDown();
            await().atMost(Duration.ofMinutes(1)).until(() -> calls.getCount() == 0);
        });
        try (var cluster = LocalCluster.start(
                3,
                stores -> ShardService.builder(stores, SERVICE)
                        .sink(Booking.handlers(provider))
                        .build())) {
            var bookings = EntityClient.of(cluster.shards(), Booking.class);
            IntStream.range(0, 40)
                    .mapToObj(i -> bookings.call("" + i, new Book("seat" + i % 30, 50)))
                    .toList()
                    .forEach(CompletableFuture::join);
            cluster.restart("s1");

            await().atMost(Duration.ofMinutes(1)).until(() -> provider.refunds.size() >= 10);
            assertThat(statusesOf(bookings, 40))
                    .filteredOn(Status.REFUNDED::equals)
                    .hasSize(10);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> !statusesOf(bookings, 40).contains(Status.CHARGING));
            assertThat(provider.payments).hasSize(40);
        }
    }

    /** The first charge ignores its interrupt, as a read from a socket does. Its repetition succeeds at once. */
    @Test
    @Tag("slow")
    void refundWaitsForAChargeThatHasTimedOutAndStillRuns() {
        List<String> ends = new CopyOnWriteArrayList<>();
        AtomicBoolean isFirst = new AtomicBoolean(true);
        EventHandlers handlers = EventHandlers.builder()
                .reply(Booking.Charge.class, (charge, event) -> {
                    if (event.entityId().equals("second") && isFirst.getAndSet(false)) {
                        new CompletableFuture<>()
                                .completeOnTimeout(true, 3, TimeUnit.SECONDS)
                                .join();
                        ends.add("late charge");
                    }
                    return new Booking.Paid(event.id());
                })
                .on(Booking.Refund.class, (refund, event) -> ends.add("refund"))
                .build();
        try (var cluster = LocalCluster.start(
                1,
                stores -> ShardService.builder(stores, SERVICE)
                        .sink(handlers)
                        .sinkTimeout(Duration.ofSeconds(1))
                        .build())) {
            var bookings = EntityClient.of(cluster.shards(), Booking.class);
            bookings.call("0", new Book("1A", 50)).join();
            await().until(() -> statusesOf(bookings, 1).contains(Status.PAID));
            bookings.call("second", new Book("1A", 50)).join();

            await().atMost(Duration.ofMinutes(1)).until(() -> ends.size() == 2);
            assertThat(ends).containsExactly("late charge", "refund");
        }
    }

    @Test
    @Tag("slow")
    void simulationDeliversToTheHandlers() {
        Provider provider = new Provider(() -> {});
        var summary = ShardSimulation.of(
                        SERVICE,
                        (shards, random) -> EntityClient.of(shards, Booking.class)
                                .call("b" + random.nextInt(200), new Book("1A", 50)))
                .sink(Booking.handlers(provider))
                .run(1);

        assertThat(provider.refunds).hasSize(provider.payments.size() - 1);
        assertThat(summary.events()).isEqualTo(provider.payments.size() + provider.refunds.size());
    }

    private static List<Status> statusesOf(EntityClient<Booking> bookings, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> bookings.query("" + i, new Booking.Get()).join().status())
                .toList();
    }
}
