package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.CounterHosts;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Five simulated hosts whose counters take a time that the test sets by host or by group. */
final class CostlyHosts extends CounterHosts {
    static final long HOUR_MS = 3_600_000;
    static final byte[] COMMAND = {1};

    final Writes writes;
    /** By group: the duration of {@code deleteState}. */
    final Map<Long, Long> cleanupMs = new TreeMap<>();

    CostlyHosts() {
        this(Deployment.FAST, EngineConfig.DEFAULT, false);
    }

    CostlyHosts(Shape shape, EngineConfig engine, boolean placement) {
        super(
                new Stage(
                        shape.with(Setting.HOSTS, 5).with(Setting.UPDATE_US, 1), 1, engine, InternalLimits.PRODUCTION),
                placement,
                60_000);
        writes = new Writes(stage);
        IntStream.rangeClosed(1, 5).forEach(this::start);
    }

    /** Creates a group that the first of these hosts leads. */
    void create(long group, String... hosts) {
        bootstrap(group, List.of(hosts), host -> {});
        List.of(hosts).forEach(host -> await(stage.host(host).ready(group, TIMEOUT)));
        await(stage.host(hosts[0]).transferLeadership(group, 1, TIMEOUT));
    }

    /** Writes to group 1 at a fixed rate. */
    void load(int via, double perSecond) {
        writes.atRate(perSecond, number -> {
            var unused = writes.send(host(via), 1, 10);
        });
    }

    void until(String goal, BooleanSupplier condition, long limitMs) {
        poll(goal, condition, 10, limitMs);
    }

    @Override
    protected void onDeleteState(String hostId, long groupId) {
        stage.block(hostId, cleanupMs.getOrDefault(groupId, 0L));
    }
}
