package io.flotilla.example.orders.tutorial;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Entities;
import io.flotilla.example.orders.Order;
import io.flotilla.example.orders.Stock;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import java.nio.file.Path;
import java.time.Duration;

/** One server. The argument is its settings file. It prints the events of the groups that it leads. */
public final class Server {
    private Server() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = loadOrExit(Path.of(args[0]));
        var shop = Entities.of(new Order(Duration.ofMinutes(30)), new Stock());
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20)) {
            var service = ShardService.builder(stores, shop).groups(2).sink(Order.sink(System.out::println));
            try (var server = ShardServer.builder(settings, service.build()).start()) {
                server.awaitShutdown();
            }
        }
    }

    /** Exits with 2 if the settings are invalid, which tells a supervisor that a restart cannot help. */
    private static ServerSettings loadOrExit(Path file) {
        try {
            return ServerSettings.load(file, "ORDERS_");
        } catch (FlotillaException.InvalidRequest e) {
            System.err.println(e);
            System.exit(2);
            throw e;
        }
    }
}
