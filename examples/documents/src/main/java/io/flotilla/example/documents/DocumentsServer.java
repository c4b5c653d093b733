package io.flotilla.example.documents;

import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import java.nio.file.Path;

/** One server of the document store. The argument is its settings file. */
public final class DocumentsServer {
    public static final int GROUPS = 4;

    private DocumentsServer() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "DOCUMENTS_");
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20);
                var server = ClusterServer.builder(settings, stores.factory((group, replica) -> new Documents()))
                        .groups(GROUPS)
                        .host(config -> config.maxMessageBytes(8 << 20))
                        .start()) {
            server.awaitShutdown();
        }
    }
}
