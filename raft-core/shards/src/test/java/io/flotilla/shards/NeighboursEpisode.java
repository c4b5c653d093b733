package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;

/**
 * A hot sender, a hot receiver and a slow group share a cluster, in which a host crashes. It is a cluster of its own,
 * because calls that cost time need threads, which would slow down the whole seed.
 */
record NeighboursEpisode(long seed, Mistake mistake) {
    static final String BOUNDED = "a busy key delays other keys by a bounded time";

    private static final int GROUPS = 4;
    private static final int COST_MS = 50;
    private static final int MESSAGES = 600;
    private static final long MAX_DELAY_MS = 3_000;
    /** The command and the relay's read each wait for about a second, and so do an earlier page and its settlement. */
    private static final long MAX_SLOW_DELAY_MS = 6_000;

    private static final long FAILOVER_MS = 8_000;

    void play() {
        SplittableRandom random = new SplittableRandom(seed);
        try (UnevenLoad load = new UnevenLoad(seed, GROUPS)) {
            load.cluster.afterLookup = mistake::afterLookup;
            int senders = random.nextInt(GROUPS);
            int readers = (senders + 1) % GROUPS;
            int stock = (senders + 2) % GROUPS;
            int slow = (senders + 3) % GROUPS;
            load.send(load.key(senders, "news"), load.keys(readers, "reader", MESSAGES), COST_MS);
            List<String> hot = List.of(load.key(stock, "stock"));
            load.keys(senders, "order", MESSAGES * 2 / 3).forEach(key -> load.send(key, hot, COST_MS));
            load.keys(readers, "order", MESSAGES / 3).forEach(key -> load.send(key, hot, COST_MS));
            load.awaitCommands();
            load.keepBusy(load.key(slow, "import"), 10, 2 * COST_MS);

            for (int phase = 0; phase < 2; phase++) {
                if (phase == 1) {
                    load.cluster.crash(HOSTS.get(random.nextInt(HOSTS.size())));
                    load.cluster.stage.runFor(FAILOVER_MS);
                }
                for (int i = 0; i < 8; i++) {
                    String name = "probe" + random.nextInt(1_000_000) + "-";
                    load.probe("beside", load.key(senders, name), load.key(readers, name));
                    load.probe("beside", load.key(senders, name), load.key(stock, name));
                    load.probe("slow", load.key(slow, name), load.key(senders, name));
                    assertThat(load.commandMs(load.key(stock, name)))
                            .as(BOUNDED)
                            .isLessThan(MAX_DELAY_MS / 3);
                    load.cluster.stage.runFor(random.nextInt(200));
                }
                load.cluster.stage.runFor(MAX_SLOW_DELAY_MS);
                assertThat(load.longestDelayMs("beside")).as(BOUNDED).isLessThan(MAX_DELAY_MS);
                assertThat(load.longestDelayMs("slow")).as(BOUNDED).isLessThan(MAX_SLOW_DELAY_MS);
            }
            assertThat(load.total(ShardStatus.Hidden::messages))
                    .as("the backlog outlasts the probes")
                    .isPositive();
            load.drain();
        }
    }
}
