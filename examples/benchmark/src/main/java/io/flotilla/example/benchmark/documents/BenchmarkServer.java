package io.flotilla.example.benchmark.documents;

import io.flotilla.NodeHost;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.infrastructure.LineServer;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** One host process of the benchmark. It generates its own load, so that no pipe limits it. */
public record BenchmarkServer(NodeHost host, RocksDbStores stores) {
    /** The group of {@link SmallFiles}. All others use RocksDB. */
    static final long FILES_GROUP = 0;

    private static final long MEMORY_BYTES = 256 << 20;
    private static final int FILL_BYTES_PER_COMMAND = 2 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    /** The arguments are the host id and its data directory. */
    public static void main(String[] args) {
        Path state = Path.of(args[1], "state");
        var transport = NettyTransport.factory(NettyTransportConfig.loopback());
        try (var stores = new RocksDbStores(state, MEMORY_BYTES);
                NodeHost host = NodeHost.open(
                        NodeHostConfig.builder("benchmark", args[0], Path.of(args[1]), LmdbLogDb.factory(), transport)
                                .listenAddress("127.0.0.1:0")
                                .advertisedAddress("") // peers must use the simulated link
                                .resolver(group -> group == FILES_GROUP
                                        ? StateMachineFactory.inDirectory(state, (id, replica) -> new SmallFiles())
                                        : stores.factory((id, replica) -> new Filled()))
                                .build())) {
            new LineServer(host, new BenchmarkServer(host, stores)::execute).run();
        }
    }

    private @Nullable Object execute(String verb, List<String> args) {
        long group = args.isEmpty() ? 0 : Long.parseLong(args.get(0));
        return switch (verb) {
            case "pid" -> ProcessHandle.current().pid();
            case "memory" -> stores.usedMemoryBytes();
            case "create" ->
                host.groups()
                        .create(group, args.subList(1, args.size()), TIMEOUT)
                        .join();
            case "fill" ->
                fill(group, Long.parseLong(args.get(1)), Long.parseLong(args.get(2)), Integer.parseInt(args.get(3)));
            case "put" ->
                host.propose(group, Filled.put(-1, new SplittableRandom()), TIMEOUT)
                        .join()
                        .index();
            case "first-index" -> host.info(group).firstIndex();
            case "add" ->
                host.addMember(group, args.get(1), "", TIMEOUT).join().voters().size();
            case "load" ->
                load(group, Long.parseLong(args.get(1)), Integer.parseInt(args.get(2)), Integer.parseInt(args.get(3)));
            default -> throw new IllegalArgumentException("unknown request " + verb);
        };
    }

    private long fill(long group, long firstKey, long count, int valueBytes) {
        int perCommand = FILL_BYTES_PER_COMMAND / valueBytes;
        for (long done = 0; done < count; done += perCommand) {
            host.propose(
                            group,
                            Filled.fill(firstKey + done, (int) Math.min(perCommand, count - done), valueBytes),
                            TIMEOUT)
                    .join();
        }
        return count;
    }

    /** Puts random keys into the groups 1 to {@code groups}. Returns the numbers of acknowledged and of failed puts. */
    private String load(long groups, long keys, int outstanding, int seconds) {
        Semaphore window = new Semaphore(outstanding);
        LongAdder acked = new LongAdder();
        LongAdder failed = new LongAdder();
        SplittableRandom random = new SplittableRandom();
        long endNs = System.nanoTime() + seconds * 1_000_000_000L;
        while (System.nanoTime() - endNs < 0) {
            window.acquireUninterruptibly();
            var unused = host.propose(1 + random.nextLong(groups), Filled.put(random.nextLong(keys), random), TIMEOUT)
                    .whenComplete((result, failure) -> {
                        (failure == null ? acked : failed).increment();
                        window.release();
                    });
        }
        return acked + " " + failed;
    }
}
