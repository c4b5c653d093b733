import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.shards.Shards;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * The service and the client of upgrade.sh. Each order has its own key, with a request id, an index term, a timer, a
 * message to the stock and two events. The arguments are {@code serve SETTINGS}, {@code serve-plain
 * SETTINGS}, {@code load} or {@code audit}.
 */
public final class Upgrade implements PartitionMachine {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int ORDERS_PER_ROUND = 10;
    private static final byte[] ROW = {};
    private static final byte[] STOCK = "stock".getBytes(UTF_8);
    private static final Path EVENTS = Path.of("events");
    private static final Path PLACED = Path.of("placed");
    private static final Path STOP = Path.of("stop");

    @Override
    public Result update(PartitionCommand command, WriteView rows) {
        Partition order = Partition.of(rows);
        if (order.sender() != null) {
            rows.put(
                    ROW,
                    ByteBuffer.allocate(Integer.BYTES)
                            .putInt(count(rows.get(ROW)) + 1)
                            .array());
            return Result.NONE;
        }
        order.send(STOCK, new byte[1]);
        order.index("all");
        order.setTimer("expiry", Duration.ofSeconds(10));
        record("placed", order);
        return Result.NONE;
    }

    @Override
    public void onTimer(String name, Partition order) {
        record("expired", order);
    }

    @Override
    public byte[] lookup(byte[] query, ReadView order) {
        return order.get(ROW);
    }

    private static int count(byte[] row) {
        return row == null ? 0 : ByteBuffer.wrap(row).getInt();
    }

    /** Appends to the order's history, so that a repetition shows, and emits that history. */
    private static void record(String step, Partition order) {
        byte[] before = order.get(ROW);
        byte[] after = ((before == null ? order.keyText() : new String(before, UTF_8)) + " " + step).getBytes(UTF_8);
        order.put(ROW, after);
        order.emit(after);
    }

    public static void main(String[] args) throws Exception {
        if (args[0].equals("serve")) {
            serve(ServerSettings.load(Path.of(args[1]), "UPGRADE_"));
            return;
        } else if (args[0].equals("serve-plain")) {
            servePlain(ServerSettings.load(Path.of(args[1]), "UPGRADE_"));
            return;
        }
        var config = ClientConfig.builder(
                System.getenv("FLOTILLA_DEPLOYMENT"),
                List.of(System.getenv("FLOTILLA_SEEDS").split(",")),
                NettyTransport.factory(NettyTransportConfig.loopback()));
        try (var client = ClusterClient.connect(config.build())) {
            if (args[0].equals("load")) {
                load(Shards.of(client));
            } else {
                audit(Shards.of(client), Integer.parseInt(Files.readString(PLACED)));
            }
        }
    }

    private static void serve(ServerSettings settings) throws InterruptedException {
        EventSink sink = EventSink.forEach(event -> Files.write(
                EVENTS,
                List.of(new String(event.payload(), UTF_8)),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND));
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20)) {
            var service = ShardService.builder(stores, Upgrade::new).groups(2).sink(sink);
            try (var server = ShardServer.builder(settings, service.build()).start()) {
                server.awaitShutdown();
            }
        }
    }

    /** Serves groups that stay empty. */
    private static void servePlain(ServerSettings settings) throws InterruptedException {
        try (var stores = new RocksDbStores(settings.stateDirectory(), 64 << 20);
                var server = ClusterServer.builder(settings, stores.factory((group, replica) -> new Empty()))
                        .start()) {
            server.awaitShutdown();
        }
    }

    private static final class Empty implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView rows) {
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query, ReadView rows) {
            return null;
        }
    }

    /** Runs until the file {@link #STOP} exists. Any failed call ends the program. */
    private static void load(Shards shards) throws IOException, InterruptedException {
        int placed = 0;
        for (; !Files.exists(STOP); placed += ORDERS_PER_ROUND) {
            placeFrom(placed, shards);
            Thread.sleep(50);
        }
        Files.writeString(PLACED, String.valueOf(placed));
    }

    private static void placeFrom(int first, Shards shards) {
        IntStream.range(first, first + ORDERS_PER_ROUND)
                .mapToObj(order -> shards.propose(String.valueOf(order).getBytes(UTF_8), "id", new byte[1], TIMEOUT))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static void audit(Shards shards, int placed) throws IOException, InterruptedException {
        for (int first = 0; first < placed; first += 10 * ORDERS_PER_ROUND) {
            if (shards.read(String.valueOf(first).getBytes(UTF_8), ROW, TIMEOUT).join() == null) {
                throw new AssertionError("order " + first + " is lost");
            }
            // The stored request id makes this a repetition.
            shards.propose(String.valueOf(first).getBytes(UTF_8), "id", new byte[1], TIMEOUT)
                    .join();
        }
        List<String> histories = IntStream.range(0, placed)
                .mapToObj(order -> order + " placed expired")
                .sorted()
                .toList();
        Set<String> events = new HashSet<>(histories);
        IntStream.range(0, placed).forEach(order -> events.add(order + " placed"));
        for (long endNs = System.nanoTime() + TIMEOUT.toNanos(); ; Thread.sleep(1_000)) {
            List<String> found = findAll(shards);
            Set<String> delivered = new HashSet<>(Files.readAllLines(EVENTS));
            int messages = count(shards.read(STOCK, ROW, TIMEOUT).join());
            if (placed > 0 && messages == placed && found.equals(histories) && delivered.equals(events)) {
                System.out.println("each of " + placed
                        + " orders was placed once and has expired once, with its message and both events");
                return;
            } else if (System.nanoTime() - endNs > 0) {
                throw new AssertionError(placed + " orders have " + found.size() + " matches, " + messages
                        + " messages and " + delivered.size()
                        + " events; the first wrong history: "
                        + found.stream()
                                .filter(each -> !each.matches("\\d+ placed expired"))
                                .findFirst());
            }
        }
    }

    private static List<String> findAll(Shards shards) {
        List<String> histories = new ArrayList<>();
        byte[] cursor = null;
        do {
            MatchPage<byte[]> page =
                    shards.find("all", ROW, cursor, 1_000, TIMEOUT).join();
            page.matches().forEach(match -> histories.add(new String(match.answer(), UTF_8)));
            cursor = page.next();
        } while (cursor != null);
        return histories.stream().sorted().toList();
    }
}
