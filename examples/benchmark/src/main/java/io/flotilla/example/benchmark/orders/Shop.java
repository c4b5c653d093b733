package io.flotilla.example.benchmark.orders;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.compatibility.orders.Model;
import io.flotilla.compatibility.orders.Orders;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.example.orders.Order;
import io.flotilla.example.orders.Stock;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.GroupStatus;
import io.flotilla.shards.TypedShards;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Three {@link ShopServer}s, and the calls of {@link EntityBenchmark}. Used by one thread. */
final class Shop implements AutoCloseable {
    private static final int CUSTOMERS = 10_000;
    private static final int ITEMS = 1_000;
    private static final String HOT_ITEM = "hot";
    private static final long POLL_MS = 250;
    private static final long STEADY_MS = 4_000;

    final Load load;
    final List<Long> pids = new ArrayList<>(List.of(ProcessHandle.current().pid()));

    private final boolean hasEntities;
    private final Servers servers;
    private final ClusterClient client;
    private final TypedShards<Model.Command, Model.Get, Model.State> typed;
    private final EntityClient<Order> orders;
    private final EntityClient<Stock> stocks;
    private long calls;

    Shop(Path directory, boolean hasEntities, int roundTripMs, String... serverFlags) throws IOException {
        this.hasEntities = hasEntities;
        List<String> flags =
                new ArrayList<>(List.of("-XX:TieredStopAtLevel=4", "-D" + ShopServer.ENTITIES + "=" + hasEntities));
        flags.addAll(List.of(serverFlags));
        int groups = roundTripMs > 0 ? 1 : 4; // distant servers get only the hot key
        flags.add("-D" + ShopServer.GROUPS + "=" + groups);
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("-X"))
                .forEach(flags::add);
        servers = new Servers("orders", ShopServer.class, directory, 3).withJvmFlags(flags);
        if (roundTripMs > 0) {
            servers.withRoundTrip(roundTripMs);
        }
        for (String id : Servers.INITIAL) {
            servers.start(id);
            pids.add(servers.pid(id));
        }
        client = servers.connect();
        load = new Load(client);
        load.shards.resize(groups, Duration.ofMinutes(3)).join();
        typed = TypedShards.of(load.shards, Model.CODEC);
        orders = EntityClient.of(load.shards, Order.class).withTimeout(Load.TIMEOUT);
        stocks = EntityClient.of(load.shards, Stock.class).withTimeout(Load.TIMEOUT);
    }

    CompletableFuture<?> order() {
        long number = ++calls;
        String customer = "customer-" + number % CUSTOMERS;
        String item = "item-" + number % ITEMS;
        return hasEntities
                ? orders.call("order-" + number, "request-" + number, new Order.Place(customer, item, 1))
                : typed.propose(
                        "order-" + number, "request-" + number, new Model.Place(customer, item, 1), Load.TIMEOUT);
    }

    /** Adds to one stock. Every hundredth call repeats the request id of a call that is still in flight. */
    CompletableFuture<?> hotKey() {
        String requestId = "request-" + (++calls % 100 == 0 ? calls - 10 : calls);
        return hasEntities
                ? stocks.call(HOT_ITEM, requestId, new Stock.Add(1))
                : typed.propose(Orders.STOCK + HOT_ITEM, requestId, new Model.AddStock(1), Load.TIMEOUT);
    }

    /** Every tenth call throws, and that counts as its success. */
    CompletableFuture<?> orderOrThrow() {
        if (calls % 10 != 9) {
            return order();
        }
        return EntityClient.of(load.shards, ShopServer.Faulty.class)
                .call("f" + ++calls, new ShopServer.Faulty.Throw())
                .handle((answer, failure) -> {
                    if (failure == null || !(failure.getCause() instanceof FlotillaException.CallFailed)) {
                        throw new IllegalStateException("the bug has not failed its call", failure);
                    }
                    return true;
                });
    }

    /** Gives the hot key's group to its next voter. */
    void changeLeader(int round) {
        byte[] key = (Orders.STOCK + HOT_ITEM).getBytes(UTF_8);
        long group = load.shards.status(Load.TIMEOUT).join().groups().stream()
                .filter(each -> each.ranges().stream().anyMatch(range -> range.contains(key)))
                .findFirst()
                .orElseThrow()
                .id();
        byte[] request = ByteBuffer.allocate(Long.BYTES).putLong(group).array();
        client.call(Servers.INITIAL.get(round % 3), ShopServer.LEAD, request, Load.TIMEOUT)
                .join();
    }

    /** Follows the manual's rolling restart. */
    void restartInTurn() throws IOException, InterruptedException {
        ClusterAdmin admin = ClusterAdmin.of(client);
        for (String id : Servers.INITIAL) {
            await(() -> admin.drain(id, Load.TIMEOUT).isEmpty()
                    && admin.checkStop(id, Load.TIMEOUT).isEmpty());
            servers.restart(id);
            await(() -> admin.status(Load.TIMEOUT).isSettled());
        }
    }

    /** Waits until each server leads a group, and no leader has changed for some seconds. */
    void awaitSteadyLeaders() throws InterruptedException {
        ClusterAdmin admin = ClusterAdmin.of(client);
        Deque<List<String>> seen = new ArrayDeque<>();
        await(() -> {
            List<String> leaders =
                    admin.groups(Load.TIMEOUT).stream().map(GroupStatus::leader).toList();
            seen.removeIf(earlier -> !earlier.equals(leaders));
            seen.add(leaders);
            return leaders.containsAll(Servers.INITIAL) && seen.size() * POLL_MS > STEADY_MS;
        });
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        for (BooleanSupplier inTime = Load.within(120); !condition.getAsBoolean(); Thread.sleep(POLL_MS)) {
            if (!inTime.getAsBoolean()) {
                throw new IllegalStateException("the servers have not settled; see their logs");
            }
        }
    }

    @Override
    public void close() {
        try (servers) {
            client.close();
        }
    }
}
