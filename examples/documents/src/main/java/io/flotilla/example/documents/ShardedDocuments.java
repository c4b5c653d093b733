package io.flotilla.example.documents;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.statemachine.Result;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The sharded document store. The routing key is a document's name, and a command its content; an empty one deletes.
 */
public final class ShardedDocuments implements PartitionMachine {
    private static final byte[] CONTENT = {};

    @Override
    public Result update(PartitionCommand command, WriteView document) {
        if (command.payload().length == 0) {
            document.delete(CONTENT);
        } else {
            document.put(CONTENT, command.payload());
        }
        return Result.of(command.revision());
    }

    @Override
    public byte @Nullable [] lookup(byte[] query, ReadView document) {
        return document.get(CONTENT);
    }

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "DOCUMENTS_");
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20)) {
            var service = ShardService.builder(stores, ShardedDocuments::new).groups(2);
            try (var server = ShardServer.builder(settings, service.build()).start()) {
                server.awaitShutdown();
            }
        }
    }
}
