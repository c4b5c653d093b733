package io.flotilla.example.benchmark.orders;

import io.flotilla.ClientAccess;
import io.flotilla.NodeHost;
import io.flotilla.compatibility.orders.Model;
import io.flotilla.compatibility.orders.Orders;
import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.EmittedEvent;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Kind;
import io.flotilla.example.orders.Order;
import io.flotilla.example.orders.Stock;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;

/** One server of {@link EntityBenchmark}: the example's entities, or the typed machine with the same rules. */
public final class ShopServer {
    /** The system property that chooses the entities. */
    static final String ENTITIES = "benchmark.entities";

    /** The system property that replaces the sink by the handlers of {@link Payments}, and names their log. */
    static final String PAYMENTS = "benchmark.payments";
    /** The system property for the number of groups. */
    static final String GROUPS = "benchmark.groups";

    /** Makes the server lead the group with this id (i64). */
    static final String LEAD = "benchmark.lead";

    /** No order expires during a run. */
    private static final Duration TIME_TO_PAY = Duration.ofDays(1);

    private ShopServer() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "ORDERS_");
        try (var stores = new RocksDbStores(settings.stateDirectory(), 256 << 20)) {
            var service = Boolean.getBoolean(ENTITIES)
                    ? ShardService.builder(
                                    stores,
                                    Entities.of(
                                            new Order(TIME_TO_PAY),
                                            new Stock(),
                                            new Faulty(),
                                            new SlowKeys.Worker(),
                                            new Payments.Payment()))
                            .sink(
                                    System.getProperty(PAYMENTS) != null
                                            ? Payments.handlers(new CallLog(Path.of(System.getProperty(PAYMENTS))))
                                            : EmittedEvent.sink(event -> {
                                                var unused = event.as(Order.State.class)
                                                        .orElseThrow();
                                            }))
                    : ShardService.builder(stores, () -> new Orders(TIME_TO_PAY, Model.CODEC))
                            .sink(EventSink.forEach(event -> Model.STATE.decode(event.payload())));
            try (var server = ShardServer.builder(
                            settings,
                            service.groups(Integer.getInteger(GROUPS, 1)).build())
                    .start()) {
                NodeHost host = server.host();
                host.calls()
                        .register(
                                LEAD,
                                ClientAccess.Role.ADMIN,
                                request -> host.transferLeadership(
                                                ByteBuffer.wrap(request).getLong(), settings.id(), Load.TIMEOUT)
                                        .thenApply(any -> request));
                server.awaitShutdown();
            }
        }
    }

    /** Its only command has a bug. */
    @Kind("faulty")
    static final class Faulty extends Entity<Faulty.State> {
        record State(int calls) {}

        record Throw() implements Command<Void> {}

        void on(Throw command, Context<State> faulty) {
            faulty.set(new State(faulty.state().calls + 1));
            throw new IllegalStateException("the benchmark's bug");
        }
    }
}
