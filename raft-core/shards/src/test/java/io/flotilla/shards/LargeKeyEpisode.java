package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;

/** A key outgrows the limits of a move and of one call, while hosts crash. Status must name it until it has shrunk. */
record LargeKeyEpisode(ShardRun run, ShardStage cluster) {
    static final String NAMED = "status names a key while it is too large";

    private static final String KEY = "$large";
    private static final int COMMANDS = 8;
    private static final int ROWS_PER_COMMAND = 100;

    void play() {
        String down = run.pick(HOSTS);
        for (int i = 0; i < COMMANDS; i++) {
            if (i == COMMANDS / 2) {
                cluster.crash(down);
            }
            propose("$grow " + i + " " + ROWS_PER_COMMAND);
        }
        awaitNamed(true);
        run.heal();
        cluster.stage.runFor(5_000);
        cluster.crash(run.pick(HOSTS));
        awaitNamed(true);

        assertThatThrownBy(() -> propose("$clear 0"))
                .hasCauseInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("clearSome");
        propose("$shrink 0");
        awaitNamed(false);
        assertThat(cluster.await(shards().read(bytes(KEY), new byte[1], TIMEOUT)))
                .as("the steps of clearSome leave no row")
                .isEmpty();
        run.heal();
        run.count("large key");
    }

    private void propose(String command) {
        cluster.await(shards().propose(bytes(KEY), bytes(command), TIMEOUT));
    }

    private void awaitNamed(boolean wanted) {
        for (int seconds = 0; seconds < 60 && isNamed() != wanted; seconds++) {
            cluster.stage.runFor(1_000);
        }
        assertThat(isNamed()).as(NAMED).isEqualTo(wanted);
    }

    private boolean isNamed() {
        return cluster.await(shards().status(TIMEOUT)).warnings().stream()
                .anyMatch(line -> line.contains("too large to move") && line.contains(KEY));
    }

    private Shards shards() {
        return cluster.on(cluster.up().get(0));
    }
}
