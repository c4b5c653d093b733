package io.flotilla.example.benchmark.orders;

import static io.flotilla.example.benchmark.orders.PacedCalls.nowMs;
import static io.flotilla.example.benchmark.orders.PacedCalls.waitUntil;

import io.flotilla.ClusterClient;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.benchmark.orders.PacedCalls.Ended;
import io.flotilla.example.benchmark.orders.SlowKeys.Worker;
import io.flotilla.example.infrastructure.Servers;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.shards.Shards;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Measures keys with the slow handlers of {@link SlowKeys} under a steady load, and prints a line of JSON for each row.
 * Handlers that run in place would share their group's time, so their rows follow each other. Three clusters with one
 * group each work at once, because the handlers only sleep.
 */
final class SlowKeyRows implements AutoCloseable {
    private static final int ROUND_TRIP_MS = 80;
    private static final long STALL_MS = 5_000;
    private static final long LEAD_IN_MS = 1_000;
    private static final long NEIGHBOUR_PERIOD_MS = 20;

    /** A key's capacity is one call in {@code workMs}. */
    private record Key(long workMs, boolean isDistant) {
        long timeoutMs() {
            return Math.max(2_000, 10 * workMs);
        }

        double periodMs() {
            return workMs / (isDistant ? 0.4 : 0.6);
        }

        long observedMs() {
            return Math.max(5_000, timeoutMs());
        }

        String describe(String row) {
            return "\"row\":\"" + row + "\",\"handler_ms\":" + workMs + ",\"round_trip_ms\":"
                    + (isDistant ? ROUND_TRIP_MS : 0);
        }
    }

    private final Servers servers;
    private final List<ClusterClient> clients;
    private final EntityClient<Worker> near;
    private final EntityClient<Worker> distant;

    private SlowKeyRows(Servers servers) throws IOException {
        this.servers = servers;
        for (String id : Servers.INITIAL) {
            servers.start(id);
        }
        var transport = new DistantTransport(NettyTransport.factory(NettyTransportConfig.loopback()), ROUND_TRIP_MS);
        clients = List.of(
                servers.connect(),
                ClusterClient.connect(
                        "orders", Servers.INITIAL.stream().map(servers::address).toList(), transport));
        near = EntityClient.of(Shards.of(clients.get(0)), Worker.class).withTimeout(Load.TIMEOUT);
        distant = EntityClient.of(Shards.of(clients.get(1)), Worker.class).withTimeout(Load.TIMEOUT);
        for (int i = 0; i < 10; i++) {
            near.call("warm", new Worker.Work(0)).join();
            distant.call("warm", new Worker.Work(0)).join();
        }
    }

    static void measure(Path directory) {
        together(Stream.of(
                () -> onCluster(directory.resolve("25"), keys -> {
                    keys.oneAfterAnother(25);
                    keys.twentyKeys();
                }),
                () -> onCluster(directory.resolve("80"), keys -> {
                    keys.oneAfterAnother(80);
                    keys.hungKey();
                }),
                () -> onCluster(directory.resolve("detached"), SlowKeyRows::detachedKeys)));
    }

    private static void onCluster(Path directory, Consumer<SlowKeyRows> rows) {
        List<String> flags = List.of("-Xmx512m", "-D" + ShopServer.ENTITIES + "=true");
        try (Servers servers = new Servers("orders", ShopServer.class, directory, 3).withJvmFlags(flags);
                SlowKeyRows keys = new SlowKeyRows(servers)) {
            rows.accept(keys);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void oneAfterAnother(long workMs) {
        for (Key key : List.of(new Key(workMs, false), new Key(workMs, true))) {
            beside(key.describe("neighbours"), () -> {
                stall(key);
                overload(key);
            });
            restart(List.of(key));
        }
    }

    private void detachedKeys() {
        List<Key> keys = List.of(new Key(400, false), new Key(400, true), new Key(2_000, false), new Key(2_000, true));
        beside(
                "\"row\":\"neighbours of handlers of 400 and 2000 ms\"",
                () -> together(keys.stream().flatMap(key -> Stream.of(() -> stall(key), () -> overload(key)))));
        restart(keys);
    }

    private void stall(Key key) {
        EntityClient<Worker> workers = clientOf(key);
        int stalling = (int) Math.ceil(LEAD_IN_MS / key.periodMs());
        long endMs = nowMs() + Math.round(stalling * key.periodMs()) + STALL_MS;
        PacedCalls calls = new PacedCalls(
                key.periodMs(),
                i -> workers.call("stall" + key, new Worker.Work(i == stalling ? STALL_MS : key.workMs)));
        reportRecovery("stall", key, calls, endMs);
    }

    /** Kills the leader, and starts it again. The two timeouts count from then, so they include the election. */
    private void restart(List<Key> keys) {
        List<PacedCalls> loads =
                keys.stream().map(key -> steady("restart", key, key.periodMs())).toList();
        waitUntil(nowMs() + LEAD_IN_MS);
        String leader = ClusterAdmin.of(clients.get(0))
                .group(Shards.MAP_GROUP + 1, Load.TIMEOUT)
                .orElseThrow()
                .leader();
        servers.kill(leader);
        try {
            servers.start(leader);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        long endMs = nowMs();
        for (int i = 0; i < keys.size(); i++) {
            reportRecovery("restart", keys.get(i), loads.get(i), endMs);
        }
    }

    private static void reportRecovery(String row, Key key, PacedCalls calls, long faultEndMs) {
        long fromMs = faultEndMs + 2 * key.timeoutMs();
        waitUntil(fromMs + key.observedMs());
        List<Ended> all = calls.finish();
        List<Ended> late = all.stream().filter(call -> call.endMs() >= fromMs).toList();
        print(
                key.describe(row),
                "\"failed_before\":" + (failed(all) - failed(late)) + ",\"calls_after_two_timeouts\":" + late.size()
                        + ",\"failed\":" + failed(late));
    }

    /** The backlog needs two timeouts to reach its full length. */
    private void overload(Key key) {
        PacedCalls calls = steady("overload", key, key.workMs / 2.0);
        long fromMs = nowMs() + 2 * key.timeoutMs();
        long lengthMs = Math.max(8_000, key.timeoutMs() * 3 / 2);
        waitUntil(fromMs + lengthMs);
        long answers = calls.finish().stream()
                .filter(call -> call.isAnswered() && call.endMs() >= fromMs && call.endMs() < fromMs + lengthMs)
                .count();
        print(
                key.describe("overload"),
                String.format(Locale.ROOT, "\"of_capacity\":%.2f", (double) answers * key.workMs / lengthMs));
    }

    private void twentyKeys() {
        beside("\"row\":\"neighbours of twenty keys\"", () -> {
            EntityClient<Worker> workers = clientOf(new Key(200, false));
            PacedCalls calls = new PacedCalls(50, i -> workers.call("k" + i % 20, new Worker.Work(200)));
            waitUntil(nowMs() + 25_000);
            print("\"row\":\"twenty keys\"", describe(calls.finish()));
        });
    }

    private void hungKey() {
        beside("\"row\":\"neighbours of a hung key\"", () -> {
            PacedCalls calls = new PacedCalls(100, i -> near.call("hung", new Worker.Work(3_600_000)));
            waitUntil(nowMs() + 15_000);
            var unused = calls.finish();
        });
    }

    private void beside(String row, Runnable work) {
        EntityClient<Worker> workers = clientOf(new Key(0, false));
        PacedCalls calls = new PacedCalls(NEIGHBOUR_PERIOD_MS, i -> workers.call("n" + i % 100, new Worker.Work(0)));
        work.run();
        print(row, describe(calls.finish()));
    }

    private PacedCalls steady(String row, Key key, double periodMs) {
        EntityClient<Worker> workers = clientOf(key);
        return new PacedCalls(periodMs, any -> workers.call(row + key, new Worker.Work(key.workMs)));
    }

    private EntityClient<Worker> clientOf(Key key) {
        return (key.isDistant ? distant : near).withTimeout(Duration.ofMillis(key.timeoutMs()));
    }

    private static void together(Stream<Runnable> work) {
        CompletableFuture.allOf(work.map(PacedCalls::inThread).toArray(CompletableFuture<?>[]::new))
                .join();
    }

    private static long failed(List<Ended> calls) {
        return calls.stream().filter(call -> !call.isAnswered()).count();
    }

    private static String describe(List<Ended> calls) {
        int[] sortedUs = calls.stream()
                .mapToInt(call -> (int) (call.endMs() - call.startMs()) * 1_000)
                .sorted()
                .toArray();
        return Load.describe("calls", sortedUs) + ",\"failed\":" + failed(calls);
    }

    private static void print(String row, String figures) {
        System.out.println("{\"bench\":\"busy\"," + row + "," + figures + "}");
    }

    @Override
    public void close() {
        clients.forEach(ClusterClient::close);
    }
}
