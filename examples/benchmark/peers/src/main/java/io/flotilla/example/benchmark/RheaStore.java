package io.flotilla.example.benchmark;

import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rhea.client.DefaultRheaKVStore;
import com.alipay.sofa.jraft.rhea.client.RheaKVStore;
import com.alipay.sofa.jraft.rhea.options.PlacementDriverOptions;
import com.alipay.sofa.jraft.rhea.options.RegionEngineOptions;
import com.alipay.sofa.jraft.rhea.options.RegionRouteTableOptions;
import com.alipay.sofa.jraft.rhea.options.RheaKVStoreOptions;
import com.alipay.sofa.jraft.rhea.options.RocksDBOptions;
import com.alipay.sofa.jraft.rhea.options.StoreEngineOptions;
import com.alipay.sofa.jraft.util.Endpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** RheaKV in the {@code store-} rows. It takes the arguments of {@link ShardStore}. */
@NullMarked
public final class RheaStore {
    private static final String SERVERS = "127.0.0.1:17100,127.0.0.1:17101,127.0.0.1:17102";
    /** On two cores, one region is faster than three, because its batches are larger. */
    private static final int REGIONS = Integer.getInteger("regions", 1);

    private static final int TIMEOUT_MS = 60_000;

    private RheaStore() {}

    public static void main(String[] arguments) throws InterruptedException {
        System.setProperty("jraft.append.entries.threads.send", "2"); // the default of 16 is slower on two cores
        RheaKVStoreOptions options = options();
        if (arguments[0].equals("server")) {
            options.setStoreEngineOptions(engine(Integer.parseInt(arguments[1]), Path.of(arguments[2])));
            open(options);
            new CountDownLatch(1).await();
        }
        RheaKVStore client = open(options);
        for (int region = 0; region < REGIONS; region++) {
            client.getPlacementDriverClient().getLeader(region + 1, true, TIMEOUT_MS);
        }
        StoreLoad.Store store = new StoreLoad.Store() {
            @Override
            public CompletableFuture<?> put(byte[] key, byte[] value) {
                return client.put(key, value).thenAccept(stored -> {
                    if (!stored) {
                        throw new IllegalStateException("a put was refused");
                    }
                });
            }

            @Override
            public CompletableFuture<byte @Nullable []> get(byte[] key) {
                return client.get(key, true);
            }

            @Override
            public CompletableFuture<?> getAndPut(byte[] key, byte[] value) {
                return client.getAndPut(key, value);
            }
        };
        new StoreLoad(store, List.of(arguments).subList(1, arguments.length)).run(System.out::println);
        System.out.flush();
        Runtime.getRuntime().halt(0); // its threads would keep the JVM alive
    }

    private static RheaKVStore open(RheaKVStoreOptions options) {
        RheaKVStore store = new DefaultRheaKVStore();
        if (!store.init(options)) {
            throw new IllegalStateException("RheaKV did not start");
        }
        return store;
    }

    private static RheaKVStoreOptions options() {
        List<RegionRouteTableOptions> routes = new ArrayList<>();
        for (int region = 0; region < REGIONS; region++) {
            RegionRouteTableOptions route = new RegionRouteTableOptions();
            route.setRegionId(region + 1L);
            route.setStartKey(boundary(region));
            route.setEndKey(boundary(region + 1));
            routes.add(route);
        }
        PlacementDriverOptions placement = new PlacementDriverOptions();
        placement.setFake(true); // fixed regions, without a placement driver's processes
        placement.setRegionRouteTableOptionsList(routes);

        RheaKVStoreOptions options = new RheaKVStoreOptions();
        options.setPlacementDriverOptions(placement);
        options.setInitialServerList(SERVERS);
        options.setFutureTimeoutMillis(TIMEOUT_MS);
        options.getRpcOptions().setRpcTimeoutMillis(TIMEOUT_MS);
        options.getBatchingOptions().setMaxWriteBytes(128 << 10); // a full batch of 100 values
        return options;
    }

    private static StoreEngineOptions engine(int number, Path directory) {
        List<RegionEngineOptions> regions = new ArrayList<>();
        for (int region = 0; region < REGIONS; region++) {
            RegionEngineOptions engine = new RegionEngineOptions();
            engine.setRegionId(region + 1L);
            engine.setStartKey(boundary(region));
            engine.setEndKey(boundary(region + 1));
            regions.add(engine);
        }
        RocksDBOptions rocks = new RocksDBOptions();
        rocks.setDbPath(directory.resolve("state").toString());
        rocks.setOpenStatisticsCollector(false);

        RaftOptions raft = new RaftOptions();
        raft.setSync(true);
        raft.setOpenStatistics(false);
        raft.setMaxBodySize(1 << 20);
        raft.setMaxAppendBufferSize(1 << 20);
        NodeOptions node = new NodeOptions();
        node.setRaftOptions(raft);
        node.setElectionTimeoutMs(5_000); // a busy machine must not cause elections

        StoreEngineOptions store = new StoreEngineOptions();
        store.setServerAddress(new Endpoint("127.0.0.1", PeerBenchmark.FIRST_PORT + number));
        store.setRaftDataPath(directory.resolve("log").toString());
        store.setRocksDBOptions(rocks);
        store.setRegionEngineOptionsList(regions);
        store.setCommonNodeOptions(node);
        store.setMetricsReportPeriod(0);
        return store;
    }

    /** The first key of a region, or null at both ends. */
    private static @Nullable String boundary(int region) {
        return region == 0 || region == REGIONS ? null : "%02x".formatted(256 * region / REGIONS);
    }
}
