package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.shards.Scripts.Script;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.operator.ShardInspector;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;

/** Simulated hosts with two groups of {@link Scripts}, and a sink that records what it gets. */
abstract class ScriptedCluster extends ShardFaults {
    final List<Event> events = new ArrayList<>();

    ScriptedCluster() {
        cluster.machines = Scripts::new;
        cluster.sink = EventSink.forEach(events::add);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    final TypedShards<Script, String, String> typed() {
        return TypedShards.of(cluster.on(cluster.up().get(0)), Scripts.CODEC);
    }

    final String run(String key, String script) {
        return cluster.await(typed().propose(key, new Script(script), TIMEOUT));
    }

    /** Returns the key's row. */
    final String read(String key) {
        return Objects.requireNonNull(cluster.await(typed().read(key, "?", TIMEOUT)))
                .substring(key.length() + 1);
    }

    /** Some keys of a group. */
    final List<String> keysOf(long group) {
        ShardStatus.Group own = status().groups().stream()
                .filter(each -> each.id() == group)
                .findFirst()
                .orElseThrow();
        return Workload.KEYS.stream()
                .filter(key -> own.ranges().stream().anyMatch(range -> range.contains(bytes(key))))
                .toList();
    }

    final ShardStatus status() {
        return cluster.await(cluster.on(cluster.up().get(0)).status(TIMEOUT));
    }

    final long total(ToLongFunction<ShardStatus.Hidden> count) {
        return status().groups().stream()
                .map(ShardStatus.Group::hidden)
                .filter(Objects::nonNull)
                .mapToLong(count)
                .sum();
    }

    final void resize(int groups) {
        cluster.await(cluster.on("h1").resize(groups, TIMEOUT));
    }

    final ShardInspector inspector() {
        return ShardInspector.of(host(cluster.up().get(0)), cluster.scheduler);
    }

    final List<ShardItem> backlog() {
        return cluster.await(inspector().backlog(null, 100, ShardRun.SHORT)).items().stream()
                .map(ShardInspector.Found::item)
                .toList();
    }

    final List<String> payloads() {
        return events.stream().map(event -> new String(event.payload(), UTF_8)).toList();
    }
}
