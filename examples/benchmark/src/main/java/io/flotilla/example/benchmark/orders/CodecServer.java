package io.flotilla.example.benchmark.orders;

import io.flotilla.compatibility.orders.Model;
import io.flotilla.compatibility.orders.Orders;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** One server of {@link CodecBenchmark}. It runs the example's rules with the codec that a command has used. */
public final class CodecServer implements PartitionMachine {
    /** No order expires during a run. */
    private static final Duration TIME_TO_PAY = Duration.ofDays(1);

    private final Orders json = new Orders(TIME_TO_PAY, Model.CODEC);
    private final Orders binary = new Orders(TIME_TO_PAY, BinaryCodec.CODEC);

    private CodecServer() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "ORDERS_");
        EventSink sink = EventSink.forEach(
                event -> (event.payload()[0] == '{' ? Model.STATE : BinaryCodec.STATE).decode(event.payload()));
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20)) {
            var service =
                    ShardService.builder(stores, CodecServer::new).groups(4).sink(sink);
            try (var server = ShardServer.builder(settings, service.build()).start()) {
                server.awaitShutdown();
            }
        }
    }

    @Override
    public Result update(PartitionCommand command, WriteView partition) throws Exception {
        return rulesFor(ByteBuffer.wrap(command.payload())).update(command, partition);
    }

    @Override
    public byte @Nullable [] lookup(byte[] query, ReadView partition) throws Exception {
        return rulesFor(ByteBuffer.wrap(query)).lookup(query, partition);
    }

    @Override
    public void checkCommand(ByteBuffer command, int version) throws Exception {
        rulesFor(command).checkCommand(command, version);
    }

    private Orders rulesFor(ByteBuffer payload) {
        return payload.hasRemaining() && payload.get(payload.position()) == '{' ? json : binary;
    }
}
