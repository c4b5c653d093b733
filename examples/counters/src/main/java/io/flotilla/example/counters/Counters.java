package io.flotilla.example.counters;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;

/** Keeps a counter for each routing key. Every command adds one. */
public final class Counters implements PartitionMachine {
    private static final byte[] ROW = {0};

    @Override
    public Result update(PartitionCommand command, WriteView rows) {
        long count = ByteBuffer.wrap(lookup(ROW, rows)).getLong() + 1;
        rows.put(ROW, ByteBuffer.allocate(Long.BYTES).putLong(count).array());
        return Result.of(count);
    }

    @Override
    public byte[] lookup(byte[] query, ReadView rows) {
        return Objects.requireNonNullElse(rows.get(ROW), new byte[Long.BYTES]);
    }

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "COUNTERS_");
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20)) {
            var service = ShardService.builder(stores, Counters::new).groups(2);
            try (var server = ShardServer.builder(settings, service.build()).start()) {
                server.awaitShutdown();
            }
        }
    }
}
