package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Keys move while a client is idle, and a fault begins. That client must do as well as a new one. */
record LastingFault(ShardRun run, ShardStage cluster, Mistake mistake) {
    static final String INVARIANT = "a running client does as well as a new one";
    private static final List<String> KEYS = Workload.KEYS.subList(0, 12);
    /** A leader with a stalled disk steps down after 7 s and two election timeouts. */
    private static final int FAILOVER_SECONDS = 12;

    private enum Kind {
        TWO_CRASHES,
        FULL_DISK,
        STALLED_DISK,
        PARTITION
    }

    void check(long seed) {
        Shards old = Shards.of(mistake.wrapRunningClient(cluster.client("web")), cluster.scheduler);
        assertThat(use(old, TIMEOUT)).as("calls without a fault").hasSize(2 * KEYS.size());
        cluster.await(cluster.on("h1").resize(run.pick(List.of(1, 2, 4)), TIMEOUT));
        Kind kind = Kind.values()[Math.floorMod(seed, Kind.values().length)];
        inject(kind);
        Shards load = cluster.on("h1");
        for (int second = 0; second < FAILOVER_SECONDS; second++) {
            for (String key : KEYS) {
                var unused = load.propose(bytes(key), new byte[1], Duration.ofSeconds(1));
            }
            cluster.stage.runFor(1_000);
        }

        Set<String> possible = use(Shards.of(cluster.client("web"), cluster.scheduler), ShardRun.SHORT);

        if (!possible.isEmpty()) {
            assertThat(use(old, ShardRun.SHORT))
                    .as("%s during %s", INVARIANT, kind)
                    .containsAll(possible);
            run.count("lasting " + kind);
        }
    }

    /** The clients run on the machine of h1, so they reach every host that is up. */
    private void inject(Kind kind) {
        List<String> others = new ArrayList<>(List.of("h2", "h3", "h4"));
        String victim = run.pick(others);
        others.remove(victim);
        switch (kind) {
            case TWO_CRASHES -> others.forEach(cluster::crash);
            case FULL_DISK -> cluster.stage.disk(victim).setFull(true);
            case STALLED_DISK -> cluster.stage.hangStore(victim, true);
            case PARTITION -> cluster.stage.partition(List.of(victim), others);
        }
    }

    /** Writes and reads each key once, and returns the calls that have succeeded. */
    private Set<String> use(Shards shards, Duration timeout) {
        Set<String> done = new TreeSet<>();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (String key : KEYS) {
            calls.add(shards.propose(bytes(key), new byte[1], timeout).thenRun(() -> done.add("write " + key)));
            calls.add(shards.read(bytes(key), new byte[0], timeout).thenRun(() -> done.add("read " + key)));
        }
        calls.forEach(call -> cluster.await(call.handle((value, failure) -> true)));
        return done;
    }
}
