package io.flotilla.compatibility.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.compatibility.orders.Model.AddStock;
import io.flotilla.compatibility.orders.Model.Get;
import io.flotilla.compatibility.orders.Model.Pay;
import io.flotilla.compatibility.orders.Model.Place;
import io.flotilla.compatibility.orders.Model.State;
import io.flotilla.compatibility.orders.Model.Status;
import io.flotilla.shards.Event;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.shards.TypedShards;
import io.flotilla.shards.testkit.LocalCluster;
import io.flotilla.shards.testkit.ShardSimulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OrdersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void unpaidOrderExpiresAndReturnsItsStock() {
        var memory = InMemoryShards.of(new Orders());
        var orders = TypedShards.of(memory.shards(), Model.CODEC);
        orders.propose("stock/tea", new AddStock(10), TIMEOUT).join();
        orders.propose("order-1", new Place("ada", "tea", 2), TIMEOUT).join();
        orders.propose("order-2", new Place("ada", "tea", 3), TIMEOUT).join();
        orders.propose("order-2", new Pay(), TIMEOUT).join();

        memory.advance(Duration.ofMinutes(30));
        memory.deliverMessages();
        List<String> feed = new ArrayList<>();
        memory.deliverTo(Orders.sink(feed::add));

        assertThat(feed).containsExactly("order-1 UNPAID", "order-2 UNPAID", "order-2 PAID", "order-1 EXPIRED");
        assertThat(orders.read("stock/tea", new Get(), TIMEOUT).join()).returns(7L, State::quantity);
    }

    @Test
    void readModelRefusesALateEvent() throws Exception {
        var memory = InMemoryShards.of(new Orders());
        var orders = TypedShards.of(memory.shards(), Model.CODEC);
        orders.propose("order-1", new Place("ada", "tea", 2), TIMEOUT).join();
        orders.propose("order-1", new Pay(), TIMEOUT).join();
        List<Event> events = memory.takeEvents();
        Map<String, Event> newest = new HashMap<>();

        for (Event event : List.of(events.get(0), events.get(1), events.get(0))) {
            newest.merge(
                    event.keyText(), event, (old, next) -> next.position().isCoveredBy(old.position()) ? old : next);
        }

        assertThat(newest.values()).containsExactly(events.get(1));
    }

    @Test
    @Tag("long")
    void ordersSurviveAResizeAndTheLossOfAServer() {
        Set<String> feed = ConcurrentHashMap.newKeySet();
        try (var cluster = LocalCluster.start(
                3,
                stores -> ShardService.builder(stores, Orders::new)
                        .sink(Orders.sink(feed::add))
                        .build())) {
            var orders = TypedShards.of(cluster.shards(), Model.CODEC);
            placeTwenty(orders);
            cluster.shards().resize(3, TIMEOUT).join();
            cluster.stop("s1");
            placeTwenty(orders); // repeats the requests

            MatchPage<State> page =
                    orders.find("ada", new Get(), null, 100, TIMEOUT).join();
            assertThat(page.matches())
                    .hasSize(10)
                    .allMatch(match -> "ada".equals(match.answer().customer()));
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(feed).hasSize(20);
                assertThat(orders.read("stock/tea", new Get(), TIMEOUT).join())
                        .isNotNull()
                        .returns(-20L, State::quantity);
            });
        }
    }

    @Test
    @Tag("long")
    @Tag("virtual")
    void stockMatchesThePaidOrdersAfterCrashesAndResizes() {
        var summary = ShardSimulation.of(Orders::new, OrdersTest::placeOrPay)
                .sink(Orders.sink(line -> {}))
                .idleFor(Duration.ofMinutes(31))
                .check(OrdersTest::checkStock)
                .run(1);

        assertThat(summary.timers()).isPositive();
    }

    private static void placeTwenty(TypedShards<Model.Command, Get, State> orders) {
        for (int i = 0; i < 20; i++) {
            Place place = new Place(i % 2 == 0 ? "ada" : "bob", "tea", 1);
            assertThat(orders.propose("order-" + i, "request-" + i, place, TIMEOUT)
                            .join())
                    .returns(Status.UNPAID, State::status);
        }
    }

    private static CompletableFuture<State> placeOrPay(Shards shards, RandomGenerator random) {
        var command = random.nextInt(4) == 0 ? new Pay() : new Place("ada", "tea", 1 + random.nextInt(5));
        return TypedShards.of(shards, Model.CODEC).propose("order-" + random.nextInt(500), command, TIMEOUT);
    }

    private static CompletableFuture<?> checkStock(Shards shards) {
        return TypedShards.of(shards, Model.CODEC)
                .find(null, new Get(), null, 1_000, TIMEOUT)
                .thenAccept(page -> {
                    List<State> all =
                            page.matches().stream().map(MatchPage.Match::answer).toList();
                    assertThat(page.next()).isNull();
                    assertThat(all).extracting(State::status).containsOnly(Status.PAID, Status.EXPIRED, Status.STOCK);
                    assertThat(all.stream()
                                    .filter(each -> each.status() != Status.EXPIRED)
                                    .mapToLong(State::quantity)
                                    .sum())
                            .as("the paid quantities and the stock")
                            .isZero();
                });
    }
}
