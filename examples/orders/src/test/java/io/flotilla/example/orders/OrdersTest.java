package io.flotilla.example.orders;

import static io.flotilla.Blocking.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException.Rejected;
import io.flotilla.entities.Command;
import io.flotilla.entities.Entities;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.orders.Order.Get;
import io.flotilla.example.orders.Order.Pay;
import io.flotilla.example.orders.Order.Place;
import io.flotilla.example.orders.Order.State;
import io.flotilla.example.orders.Order.Status;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.shards.testkit.EntitySchema;
import io.flotilla.shards.testkit.LocalCluster;
import io.flotilla.shards.testkit.ShardSimulation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OrdersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Entities SHOP = Entities.of(new Order(Duration.ofMinutes(30)), new Stock());

    @Test
    void unpaidOrderExpiresAndReturnsItsStock() {
        var memory = InMemoryShards.of(SHOP);
        var orders = EntityClient.of(memory.shards(), Order.class);
        var stocks = EntityClient.of(memory.shards(), Stock.class);
        stocks.call("tea", new Stock.Add(10)).join();
        orders.call("order-1", new Place("ada", "tea", 2)).join();
        orders.call("order-2", new Place("ada", "tea", 3)).join();
        orders.call("order-2", new Pay()).join();

        memory.advance(Duration.ofMinutes(30));
        memory.deliverMessages();
        List<String> feed = new ArrayList<>();
        memory.deliverTo(Order.sink(feed::add));

        assertThat(feed).containsExactly("order-1 UNPAID", "order-2 UNPAID", "order-2 PAID", "order-1 EXPIRED");
        assertThat(stocks.query("tea", new Stock.Get()).join().quantity()).isEqualTo(7);
        assertThatThrownBy(orders.call("order-1", new Pay())::join)
                .hasCauseInstanceOf(Rejected.class)
                .hasMessageContaining("not-payable");
    }

    @Test
    void callerWaitsForThePayment() throws InterruptedException {
        var orders = EntityClient.of(InMemoryShards.of(SHOP).shards(), Order.class);
        await(orders.call("a", new Place("ada", "tea", 2)));
        var outcome = orders.query("a", new Order.Outcome());
        assertThat(outcome).isNotDone();

        await(orders.call("a", new Pay()));

        assertThat(await(outcome).status()).isEqualTo(Status.PAID);
    }

    @Test
    void buildReadsTheDataOfEarlierBuilds() {
        EntitySchema.check(SHOP, Path.of("entities.schema"));
    }

    @Test
    @Tag("long")
    void ordersSurviveAResizeAndTheLossOfAServer() throws InterruptedException {
        Set<String> feed = ConcurrentHashMap.newKeySet();
        try (var cluster = LocalCluster.start(
                3,
                stores -> ShardService.builder(stores, SHOP)
                        .sink(Order.sink(feed::add))
                        .build())) {
            var orders = EntityClient.of(cluster.shards(), Order.class).withTimeout(TIMEOUT);
            var stocks = EntityClient.of(cluster.shards(), Stock.class).withTimeout(TIMEOUT);
            placeTwenty(orders);
            cluster.shards().resize(3, TIMEOUT).join();
            cluster.stop("s1");
            placeTwenty(orders); // repeats the requests

            assertThat(orders.search("ada", Get.class).stream(new Get())).hasSize(10);
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(feed).hasSize(20);
                assertThat(stocks.query("tea", new Stock.Get()).join()).isEqualTo(new Stock.State(-20));
            });
        }
    }

    @Test
    @Tag("long")
    @Tag("virtual")
    void stockMatchesThePaidOrdersAfterCrashesAndResizes() {
        var summary = ShardSimulation.of(SHOP, OrdersTest::placeOrPay)
                .sink(Order.sink(line -> {}))
                .idleFor(Duration.ofMinutes(31))
                .check(OrdersTest::checkStock)
                .run(1);

        assertThat(summary.timers()).isPositive();
    }

    private static void placeTwenty(EntityClient<Order> orders) throws InterruptedException {
        for (int i = 0; i < 20; i++) {
            Place place = new Place(i % 2 == 0 ? "ada" : "bob", "tea", 1);
            State order = await(orders.call("order-" + i, "request-" + i, place));
            assertThat(order.status()).isEqualTo(Status.UNPAID);
        }
    }

    private static CompletableFuture<State> placeOrPay(Shards shards, RandomGenerator random) {
        Command<State> command = random.nextInt(4) == 0 ? new Pay() : new Place("ada", "tea", 1 + random.nextInt(5));
        return EntityClient.of(shards, Order.class).call("order-" + random.nextInt(500), command);
    }

    private static CompletableFuture<?> checkStock(Shards shards) {
        var orders = EntityClient.of(shards, Order.class)
                .search("ada", Get.class)
                .limit(1_000)
                .run(new Get());
        var tea = EntityClient.of(shards, Stock.class).query("tea", new Stock.Get());
        return orders.thenAcceptBoth(tea, (page, stock) -> {
            List<State> all =
                    page.matches().stream().map(MatchPage.Match::answer).toList();
            long sold = all.stream()
                    .filter(order -> order.status() == Status.PAID)
                    .mapToLong(State::quantity)
                    .sum();
            assertThat(page.next()).isNull();
            assertThat(all).extracting(State::status).containsOnly(Status.PAID, Status.EXPIRED);
            assertThat(stock.quantity()).isEqualTo(-sold);
        });
    }
}
