package io.flotilla.example.documents;

import io.flotilla.rocksdb.SharedRocksDb;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import java.nio.file.Path;

/** As {@link DocumentsServer}, with one database for all groups. */
public final class SharedDocumentsServer {
    private SharedDocumentsServer() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "DOCUMENTS_");
        try (var store = SharedRocksDb.open(settings.stateDirectory(), 64 << 20);
                var server = ClusterServer.builder(settings, store.factory((group, replica) -> new Documents()))
                        .groups(DocumentsServer.GROUPS)
                        .host(config -> config.maxMessageBytes(8 << 20))
                        .start()) {
            server.awaitShutdown();
        }
    }
}
