package io.flotilla.example.orders.tutorial;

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
        var settings = ServerSettings.load(Path.of(args[0]), "ORDERS_");
        var shop = Entities.of(new Order(Duration.ofMinutes(30)), new Stock());
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20)) {
            var service = ShardService.builder(stores, shop).groups(2).sink(Order.sink(System.out::println));
            try (var server = ShardServer.builder(settings, service.build()).start()) {
                server.awaitShutdown();
            }
        }
    }
}
