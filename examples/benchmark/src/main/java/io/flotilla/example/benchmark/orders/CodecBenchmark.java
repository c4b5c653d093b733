package io.flotilla.example.benchmark.orders;

import static io.flotilla.example.benchmark.orders.Load.PAIRS;
import static io.flotilla.example.benchmark.orders.Load.RETENTION;
import static io.flotilla.example.benchmark.orders.Load.SECONDS;
import static io.flotilla.example.benchmark.orders.Load.TIMEOUT;
import static io.flotilla.example.benchmark.orders.Load.within;

import io.flotilla.GroupCodec;
import io.flotilla.compatibility.orders.Model;
import io.flotilla.compatibility.orders.Model.Command;
import io.flotilla.compatibility.orders.Model.Get;
import io.flotilla.compatibility.orders.Model.Place;
import io.flotilla.compatibility.orders.Model.State;
import io.flotilla.shards.TypedShards;
import java.util.Arrays;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Compares the example's orders in JSON with those in {@link BinaryCodec}, on the same {@link CodecServer}s. */
final class CodecBenchmark {
    private static final int CUSTOMERS = 10_000;
    private static final int ITEMS = 1_000;

    private final Load load;
    private long keys;

    CodecBenchmark(Load load) {
        this.load = load;
    }

    /** The codecs take turns at going first, because the state grows during the run. */
    String run() {
        var json = orders(Model.CODEC, "j");
        var binary = orders(BinaryCodec.CODEC, "b");
        load.closedLoop(() -> keys % 2 == 0 ? json.get() : binary.get(), within(SECONDS));
        StringJoiner pairs = new StringJoiner(",");
        double[] ratios = new double[PAIRS];
        for (int pair = 0; pair < PAIRS; pair++) {
            boolean jsonFirst = pair % 2 == 1;
            double first = perSecond(jsonFirst ? json : binary);
            double second = perSecond(jsonFirst ? binary : json);
            double jsonRate = jsonFirst ? first : second;
            double binaryRate = jsonFirst ? second : first;
            ratios[pair] = jsonRate / binaryRate;
            pairs.add(String.format(
                    Locale.ROOT,
                    "{\"binary_per_s\":%.0f,\"json_per_s\":%.0f,\"ratio\":%.2f}",
                    binaryRate,
                    jsonRate,
                    ratios[pair]));
        }
        Arrays.sort(ratios);
        return String.format(Locale.ROOT, "\"pairs\":[%s],\"median_ratio\":%.2f", pairs, ratios[PAIRS / 2]);
    }

    private double perSecond(Supplier<CompletableFuture<?>> orders) {
        load.awaitZero(hidden -> hidden.events() + hidden.messages() + hidden.requestIds());
        load.closedLoop(orders, within((int) RETENTION.toSeconds())); // until ids expire
        long startNs = System.nanoTime();
        int count = load.closedLoop(orders, within(SECONDS));
        return count * 1e9 / (System.nanoTime() - startNs);
    }

    /** Each codec has its own items, because a stock's row is in the codec that has written it. */
    private Supplier<CompletableFuture<?>> orders(GroupCodec<Command, Get, State> codec, String prefix) {
        var service = TypedShards.of(load.shards, codec);
        return () -> {
            keys++;
            Place place = new Place("customer-" + keys % CUSTOMERS, prefix + "-item-" + keys % ITEMS, 1);
            return service.propose("order-" + keys, "request-" + keys, place, TIMEOUT);
        };
    }
}
