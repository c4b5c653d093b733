package io.flotilla.example.benchmark.orders;

import io.flotilla.ClientAccess;
import io.flotilla.NodeHost;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.Event;
import io.flotilla.shards.EventBatch;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One server of the benchmark. A command has its kind, a time of {@link System#nanoTime}, which all processes of a
 * Linux machine share, and padding. The sink records how long after that time each event arrives, and each replica does
 * so for a message.
 */
public final class BenchmarkServer {
    /** Writes one row. */
    static final byte PLAIN = 0;
    /** Also adds an index term, a distant timer and an event. */
    static final byte ORDER = 1;
    /** Adds {@link #BULK_ITEMS} distant timers, and as many events. */
    static final byte BULK = 2;
    /** Sets a timer of {@link #SHORT_DELAY}, which emits an event. */
    static final byte SHORT_TIMER = 3;

    /** Sends a {@link #CREDIT} to the account whose number follows the time. */
    static final byte TRANSFER = 4;

    /** Emits that credit, for the sink to propose. */
    static final byte SINK_TRANSFER = 5;

    /** Sends {@link #BULK_ITEMS} credits. */
    static final byte BULK_TRANSFER = 6;

    static final byte CREDIT = 7;

    /** Throws, which stops its group. */
    static final byte STOP = 8;

    /** Writes {@link #FILL_BYTES} that cannot be compressed. */
    static final byte FILL = 9;

    /** An {@link #ORDER} whose timer fires after {@link #SHORT_DELAY}, and emits an event. */
    static final byte EXPIRING_ORDER = 10;

    /** Sends a {@link #PLAIN} to each of {@link #FAN_OUT_ITEMS} accounts, from the number that follows the time. */
    static final byte FAN_OUT = 11;

    /** The system property for the memory of RocksDB. */
    static final String MEMORY_MB = "benchmark.memory.mb";

    static final int FILL_BYTES = 20_000;
    static final int BULK_ITEMS = 10;
    static final int FAN_OUT_ITEMS = 2_000;
    static final Duration SHORT_DELAY = Duration.ofSeconds(5);

    /** Returns the delays since the last call, in microseconds (i32 each). */
    static final String DELAYS = "benchmark.delays";
    /** Takes one byte: whether the sink fails. */
    static final String FAIL = "benchmark.fail";
    /** Returns the number of replicas that sleep (u8). */
    static final String ASLEEP = "benchmark.asleep";

    private static final byte[] ROW = {};
    private static final int CUSTOMERS = 10_000;

    private final ByteBuffer delays = ByteBuffer.allocate(800_000);
    private volatile boolean failing;

    private BenchmarkServer() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "ORDERS_");
        BenchmarkServer sink = new BenchmarkServer();
        try (var stores = new RocksDbStores(settings.stateDirectory(), Long.getLong(MEMORY_MB, 64) << 20)) {
            var service = ShardService.builder(stores, () -> sink.new Machine())
                    .groups(4)
                    .sink(sink::deliver);
            try (var server = ShardServer.builder(settings, service.build()).start()) {
                sink.serve(server.host());
                server.awaitShutdown();
            }
        }
    }

    private void serve(NodeHost host) {
        host.calls()
                .register(DELAYS, ClientAccess.Role.READER, request -> CompletableFuture.completedFuture(takeDelays()));
        host.calls().register(FAIL, ClientAccess.Role.ADMIN, request -> {
            failing = request[0] != 0;
            return CompletableFuture.completedFuture(request);
        });
        host.calls().register(ASLEEP, ClientAccess.Role.READER, request -> {
            long asleep = host.info().counters().getOrDefault("replicas_asleep", 0L);
            return CompletableFuture.completedFuture(new byte[] {(byte) asleep});
        });
    }

    static byte[] keyOf(int account) {
        return ("account-" + account).getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] receiverOf(byte[] transfer) {
        return keyOf(ByteBuffer.wrap(transfer).getInt(1 + Long.BYTES));
    }

    private static byte[] creditOf(byte[] transfer) {
        byte[] credit = transfer.clone();
        credit[0] = CREDIT;
        return credit;
    }

    private CompletableFuture<?> deliver(EventBatch batch) {
        if (failing) {
            throw new IllegalStateException("the benchmark has stopped the sink");
        }
        Shards shards = batch.shards().withRetention(Load.RETENTION);
        List<CompletableFuture<?>> credits = new ArrayList<>();
        for (Event event : batch.events()) {
            if (event.payload()[0] == CREDIT) {
                credits.add(shards.propose(receiverOf(event.payload()), event.id(), event.payload(), Load.TIMEOUT));
            } else {
                noteDelay(event.payload());
            }
        }
        return CompletableFuture.allOf(credits.toArray(CompletableFuture<?>[]::new));
    }

    private synchronized void noteDelay(byte[] command) {
        if (delays.hasRemaining()) {
            delays.putInt((int) ((System.nanoTime() - ByteBuffer.wrap(command).getLong(1)) / 1_000));
        }
    }

    private synchronized byte[] takeDelays() {
        byte[] all = new byte[delays.flip().remaining()];
        delays.get(all).clear();
        return all;
    }

    private final class Machine implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView view) {
            Partition partition = Partition.of(view);
            byte[] payload = command.payload();
            partition.put(ROW, payload);
            if (payload[0] == ORDER || payload[0] == EXPIRING_ORDER) {
                partition.index("customer-" + Math.floorMod(partition.keyText().hashCode(), CUSTOMERS));
                partition.setTimer("unpaid", payload[0] == ORDER ? Duration.ofMinutes(30) : SHORT_DELAY);
                partition.emit(payload);
            } else if (payload[0] == BULK) {
                for (int i = 0; i < BULK_ITEMS; i++) {
                    partition.setTimer("timer-" + i, Duration.ofDays(1));
                    partition.emit(payload);
                }
            } else if (payload[0] == SHORT_TIMER) {
                partition.setTimer("short", SHORT_DELAY);
            } else if (payload[0] == TRANSFER || payload[0] == BULK_TRANSFER) {
                for (int i = 0; i < (payload[0] == TRANSFER ? 1 : BULK_ITEMS); i++) {
                    partition.send(receiverOf(payload), creditOf(payload));
                }
            } else if (payload[0] == FAN_OUT) {
                int first = ByteBuffer.wrap(payload).getInt(1 + Long.BYTES);
                for (int i = 0; i < FAN_OUT_ITEMS; i++) {
                    partition.send(keyOf(first + i), new byte[] {PLAIN});
                }
            } else if (payload[0] == SINK_TRANSFER) {
                partition.emit(creditOf(payload));
            } else if (payload[0] == CREDIT) {
                noteDelay(payload);
            } else if (payload[0] == FILL) {
                byte[] row = new byte[FILL_BYTES];
                new SplittableRandom(Arrays.hashCode(payload)).nextBytes(row);
                partition.put(ROW, row);
            } else if (payload[0] == STOP) {
                throw new IllegalStateException("the benchmark stops this group");
            }
            return Result.NONE;
        }

        @Override
        public void onTimer(String name, Partition partition) {
            byte[] payload = partition.get(ROW);
            if (payload != null) {
                partition.emit(payload);
            }
        }

        @Override
        public byte @Nullable [] lookup(byte[] query, ReadView partition) {
            return partition.get(ROW);
        }
    }
}
