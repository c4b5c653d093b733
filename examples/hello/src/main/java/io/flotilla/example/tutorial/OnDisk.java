package io.flotilla.example.tutorial;

import static io.flotilla.Blocking.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.NodeHost;
import io.flotilla.placement.PlacementConfig;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Writes to each of 5,000 groups on RocksDB, and then kills its hosts. {@code -Dgroups} replaces that number. */
public final class OnDisk {
    private static final int GROUPS = Integer.getInteger("groups", 5_000);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private OnDisk() {}

    /** Keeps its data under {@code data} in the working directory. */
    public static void main(String[] args) throws InterruptedException {
        try (DiskHost a = DiskHost.start("a");
                DiskHost b = DiskHost.start("b");
                DiskHost c = DiskHost.start("c")) {
            configure(a.host());
            byte[] key = "visits".getBytes(UTF_8);
            forAllGroups(group -> a.host().groups().create(group, TIMEOUT));
            forAllGroups(group -> b.host().propose(group, key, TIMEOUT));
            long visits = forAllGroups(group -> c.host().read(group, key, TIMEOUT)).stream()
                    .mapToLong(row -> ByteBuffer.wrap((byte[]) row).getLong())
                    .sum();
            System.out.println("visits for each group: " + visits / (double) GROUPS);

            Runtime.getRuntime().halt(0); // as kill -9
        }
    }

    private static void configure(NodeHost host) throws InterruptedException {
        if (await(host.placement().read(TIMEOUT)) == null) {
            var hosts = Map.of("a", Grow.entry("a"), "b", Grow.entry("b"), "c", Grow.entry("c"));
            await(host.placement().update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT));
        }
    }

    private static <T> List<T> forAllGroups(LongFunction<CompletableFuture<T>> call) throws InterruptedException {
        var calls = LongStream.rangeClosed(1, GROUPS).mapToObj(call).toList();
        List<T> results = new ArrayList<>();
        for (var each : calls) {
            results.add(await(each));
        }
        return results;
    }
}
