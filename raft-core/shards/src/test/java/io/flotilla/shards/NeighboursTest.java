package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.partition.HiddenKeys;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages under uneven load, in simulated time. */
@Tag("long")
@Tag("virtual")
class NeighboursTest {
    @Test
    void smallFanOutTakesTurnsWithALargeOne() {
        try (UnevenLoad load = new UnevenLoad(1, 2)) {
            load.send(load.key(0, "news"), load.keys(1, "reader", 3_000), 10);
            load.cluster.stage.runFor(1_000);
            String small = load.key(0, "small");
            load.keys(1, "friend", 30).forEach(to -> load.probe("small", small, to));
            load.cluster.stage.runFor(5_000);

            assertThat(load.longestDelayMs("small")).isLessThan(3_000);
            assertThat(load.total(ShardStatus.Hidden::messages)).isGreaterThan(2_000);
            load.drain();
        }
    }

    @Test
    void receiverWithFewSendersTakesTurnsWithAHotOne() {
        try (UnevenLoad load = new UnevenLoad(1, 2)) {
            List<String> stock = List.of(load.key(1, "stock"));
            load.keys(0, "order", 600).forEach(from -> load.send(from, stock, 20));
            load.cluster.stage.runFor(1_000);
            for (String to : load.keys(1, "shop", 4)) {
                load.keys(0, to + "-buyer", 5).forEach(from -> load.probe("other", from, to));
            }
            load.cluster.stage.runFor(5_000);

            assertThat(load.longestDelayMs("other")).isLessThan(3_000);
            assertThat(load.total(ShardStatus.Hidden::messages)).isGreaterThan(200);
            load.drain();
        }
    }

    @Test
    void allSendingGroupsShareTheTimeOfTheReceiver() {
        try (UnevenLoad load = new UnevenLoad(1, 12)) {
            String neighbour = load.key(0, "neighbour");
            load.commandMs(neighbour); // opens the session, which takes further entries
            List<String> stock = List.of(load.key(0, "stock"));
            for (int group = 1; group < 12; group++) {
                load.keys(group, "order", 100).forEach(from -> load.send(from, stock, 5));
            }
            load.cluster.stage.runFor(500);

            assertThat(IntStream.range(0, 15).mapToLong(i -> load.commandMs(neighbour)))
                    .allMatch(ms -> ms < 250);
            assertThat(load.total(ShardStatus.Hidden::messages)).isPositive();
            load.drain();
        }
    }

    @Test
    void settlementsAndReleaseRecordsShareEntries() {
        try (UnevenLoad load = new UnevenLoad(1, 12)) {
            Set<String> entries = new HashSet<>();
            load.cluster.around = (group, command, store, update) -> {
                entries.add(command.copyBytes()[0] + " " + group + " " + command.index());
                return update.call();
            };
            SplittableRandom random = new SplittableRandom(1);
            int transfers = 1_000;
            for (int i = 0; i < transfers; i++) {
                load.send("from" + i, List.of("to" + random.nextInt(100)), 0);
                load.cluster.stage.runFor(2);
            }
            load.drain();

            assertThat(entries.stream().filter(entry -> entry.startsWith(Opcode.SETTLE.code() + " ")))
                    .hasSizeBetween(1, transfers / 5);
            assertThat(entries.stream().filter(entry -> entry.startsWith(Opcode.DELIVER.code() + " ")))
                    .hasSizeBetween(1, transfers * 11 / 10);
        }
    }

    @Test
    void leaderTrimsTheReleaseLogOnlyAfterTheTimeoutsOfAnAttempt() {
        try (UnevenLoad load = new UnevenLoad(1, 1)) {
            int[] logged = {0};
            load.cluster.around = (group, command, store, update) -> {
                var result = update.call();
                if (group == load.groupId(0)) {
                    logged[0] = store.scan(HiddenKeys.releases(0), HiddenKeys.releases(Long.MAX_VALUE), 10)
                            .size();
                }
                return result;
            };
            load.probe("one", "a", "b");
            load.drain();
            long timeoutMs = ShardStage.LIMITS.step().toMillis();

            load.cluster.stage.runFor(2 * timeoutMs);
            assertThat(logged[0]).isEqualTo(1);
            load.cluster.stage.runFor(5 * timeoutMs);
            assertThat(logged[0]).isZero();
        }
    }

    @Test
    void episodeOfTheCampaignFailsWithoutTurns() {
        assertThatThrownBy(() -> new NeighboursEpisode(1, Mistake.KEYS_TAKE_NO_TURNS).play())
                .hasMessageContaining(NeighboursEpisode.BOUNDED);
    }
}
