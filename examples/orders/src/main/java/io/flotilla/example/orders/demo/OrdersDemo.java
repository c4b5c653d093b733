package io.flotilla.example.orders.demo;

import io.flotilla.ClusterClient;
import io.flotilla.cli.Flotilla;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.infrastructure.Feed;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.example.orders.Order;
import io.flotilla.example.orders.Order.Get;
import io.flotilla.example.orders.Order.State;
import io.flotilla.example.orders.Stock;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.GroupStatus;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;

/** Shows the HTTP API of three server processes. Then places and pays orders during a kill and a resize. */
public final class OrdersDemo {
    private static final String DEPLOYMENT = "orders";
    private static final int ORDERS_PER_STEP = 150;
    private static final int LAST_GROUPS = 4;

    private final long startNs = System.nanoTime();
    private final Servers servers;
    private final ClusterAdmin admin;
    private final Shards shards;
    private final EntityClient<Order> orders;

    private OrdersDemo(Servers servers, ClusterClient client) {
        this.servers = servers;
        this.admin = ClusterAdmin.of(client);
        this.shards = Shards.of(client);
        this.orders = EntityClient.of(shards, Order.class);
    }

    /** The argument is an empty directory. Exits with 1 if an order, a timer, an event or the stock is wrong. */
    public static void main(String[] args) throws IOException, InterruptedException {
        Path directory = Path.of(args[0]);
        Audit audit;
        try (var servers = new Servers(DEPLOYMENT, DemoServer.class, directory, 3)) {
            System.out.println("Starting the servers h1, h2 and h3. Their data and logs are in " + directory);
            for (String id : Servers.INITIAL) {
                servers.start(id);
            }
            try (var client = servers.connect()) {
                audit = new OrdersDemo(servers, client).run(directory.resolve("h1.conf"));
            }
        }
        System.out.println(audit.sentence());
        System.out.println(audit.json());
        System.exit(audit.isGood() ? 0 : 1);
    }

    private Audit run(Path settings) throws IOException, InterruptedException {
        HttpTour tour = new HttpTour(DemoServer.awaitHttpPort(settings));
        long group = shards.resize(DemoServer.FIRST_GROUPS, Hosts.TIMEOUT)
                .join()
                .groups()
                .get(0)
                .id();
        tour.run();
        say("Customers order, and pay two orders of three. An unpaid order expires after "
                + DemoServer.TIME_TO_PAY.toSeconds() + " s.");
        Customers customers = new Customers(orders);
        customers.awaitMore(ORDERS_PER_STEP);

        String leader = Hosts.retry(() -> admin.group(group, Hosts.TIMEOUT)
                .map(GroupStatus::leader)
                .filter(Servers.INITIAL::contains)
                .orElseThrow(() -> new CompletionException("group " + group + " has no leader", null)));
        say(customers.count() + " orders. Killing " + leader + ", which leads group " + group + ", with SIGKILL.");
        servers.kill(leader);
        customers.awaitMore(ORDERS_PER_STEP);

        say(customers.count() + " orders. Starting " + leader + " again, and resizing to " + LAST_GROUPS + " groups.");
        servers.start(leader);
        shards.resize(LAST_GROUPS, Hosts.TIMEOUT).join();
        customers.awaitMore(ORDERS_PER_STEP);
        List<Customers.Purchase> placed = customers.stop();

        say(placed.size() + " orders. Waiting until the unpaid ones have expired.");
        Hosts.retry(this::requireNothingPending);
        showStatus();
        say("Checking every order, timer and event.");
        Stock.State stock = EntityClient.of(shards, Stock.class)
                .query(Customers.ITEM, new Stock.Get())
                .join();
        return Audit.of(placed, findAll(), Feed.beside(settings).read(), stock == null ? 0 : stock.quantity());
    }

    private ShardStatus requireNothingPending() {
        ShardStatus status = shards.status(Hosts.TIMEOUT).join();
        if (status.groups().stream()
                .map(ShardStatus.Group::hidden)
                .anyMatch(each -> each == null || each.timers() + each.events() + each.messages() > 0)) {
            throw new CompletionException("work is still pending: " + status, null);
        }
        return status;
    }

    private void showStatus() {
        String seeds = Servers.INITIAL.stream().map(servers::address).collect(Collectors.joining(","));
        Map<String, String> environment = Map.of("FLOTILLA_DEPLOYMENT", DEPLOYMENT, "FLOTILLA_SEEDS", seeds);
        PrintWriter out = new PrintWriter(System.out, true, Charset.defaultCharset());
        out.println("\n$ flotilla status --wait");
        Flotilla.run(new String[] {"status", "--wait", "--timeout=30s"}, environment, out, out);
        out.println();
    }

    private Map<String, State> findAll() {
        Map<String, State> found = new HashMap<>();
        for (String customer : Customers.NAMES) {
            try (var matches = orders.search(customer, Get.class).stream(new Get())) {
                matches.filter(match -> customer.equals(match.answer().customer()))
                        .forEach(match -> found.put(match.keyText(), match.answer()));
            }
        }
        return found;
    }

    private void say(String line) {
        System.out.printf(Locale.ROOT, "%5.1f s  %s%n", (System.nanoTime() - startNs) / 1e9, line);
    }
}
