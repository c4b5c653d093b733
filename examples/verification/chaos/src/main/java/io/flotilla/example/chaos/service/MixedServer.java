package io.flotilla.example.chaos.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.entities.EmittedEvent;
import io.flotilla.example.documents.Documents;
import io.flotilla.example.documents.DocumentsServer;
import io.flotilla.example.infrastructure.Feed;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * A server with both forms of the document store, so that one run covers both. The arguments are its settings file, and
 * whether its shards have entities.
 */
public final class MixedServer {
    static final int FIRST_SHARDS = 2;

    private MixedServer() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "DOCUMENTS_");
        Feed feed = Feed.beside(Path.of(args[0]));
        boolean hasEntities = Boolean.parseBoolean(args[1]);
        EventSink sink = EventSink.forEach(event -> feed.append(event.id() + " " + event.keyText() + " "
                + (hasEntities
                        ? new EmittedEvent(event)
                                .as(ChaosEntities.Reminder.Noted.class)
                                .orElseThrow()
                                .what()
                        : new String(event.payload(), UTF_8))));
        Supplier<PartitionMachine> machines = hasEntities ? ChaosEntities.of(settings.id()) : Reminders::new;
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20);
                var server = ClusterServer.builder(settings, stores.factory((group, replica) -> new Documents()))
                        .groups(DocumentsServer.GROUPS)
                        .extension(new ShardServer(
                                ShardService.builder(stores, machines)
                                        .groups(FIRST_SHARDS)
                                        .sink(sink)
                                        .build(),
                                (request, key) -> {}))
                        .start()) {
            server.awaitShutdown();
        }
    }
}
