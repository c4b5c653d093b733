package io.flotilla.shards;

import static io.flotilla.shards.Lists.bytes;
import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.GroupFeatures;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.Step;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No revision falls, or is issued again, after a repair or a restore. */
@Tag("slow")
class RevisionsTest extends ShardFaults {
    private static final long HOUR_MS = 3_600_000;

    /** @param clockJumpMs how far the clocks are set before each repair */
    @ParameterizedTest
    @ValueSource(longs = {0, -HOUR_MS, Long.MAX_VALUE / 4})
    void eachRepairExceedsTheWritesThatItHasLost(long clockJumpMs) {
        cluster.bootstrap();
        for (int round = 1; round <= 2; round++) {
            String survivor = hostsOf(FIRST).get(0);
            stop(survivor);
            long lost = writeAll(cluster).getMax();
            long skewMs = round * clockJumpMs;
            cluster.skewMs = id -> skewMs;

            repair(survivor, group -> group == FIRST);
            HOSTS.forEach(cluster::start);
            cluster.await(cluster.on("h1").resize(1, TIMEOUT));
            cluster.stage.runFor(60_000);

            assertThat(writeAll(cluster).getMin()).isGreaterThan(lost).isLessThan(1L << 53);
        }
    }

    @Test
    void keysWhoseLossWasAcceptedExceedTheirLostRevisions() {
        cluster.bootstrap();
        cluster.await(cluster.on("h1").resize(1, TIMEOUT));
        cluster.stage.runFor(2 * ShardStage.LIMITS.destroyAfterMs());
        pin(Map.of(FIRST, List.of("h4"), Shards.MAP_GROUP, HOSTS.subList(0, 3)));
        long lost = writeAll(cluster).getMax();
        cluster.crash("h4");
        cluster.stage.runFor(10_000);
        keepOnly(HOSTS.subList(0, 3));
        cluster.stage.runFor(30_000);

        Shards shards = cluster.on("h1");
        cluster.await(shards.acceptLoss(cluster.await(shards.reconcile(TIMEOUT)).lost(), TIMEOUT));

        assertThat(writeAll(cluster).getMin()).isGreaterThan(lost);
    }

    @Test
    void eachRestoreExceedsAllEarlierOnes(@TempDir Path older, @TempDir Path newer) {
        Map<Long, Path> old = RestoreEpisode.export(cluster.bootstrap(), older);
        long highest = writeAll(cluster).getMax();
        Map<Long, Path> fresh = old;
        for (int round = 1; round <= 4; round++) {
            try (ShardStage restored = new ShardStage(round, 1)) {
                long skewMs = round * HOUR_MS;
                restored.skewMs = id -> skewMs;
                RestoreEpisode.importInto(restored, round == 3 ? fresh : old);
                assertThat(writeAll(restored.bootstrap()).getMin()).isGreaterThan(highest);
                fresh = round == 2 ? RestoreEpisode.export(restored, newer) : fresh;
                highest = writeAll(restored).getMax();
            }
        }
    }

    @Test
    void newServiceAndAReconciliationWithoutALossKeepTheWayBack() {
        cluster.await(cluster.bootstrap().on("h1").reconcile(TIMEOUT));

        assertThat(writeAll(cluster).getMax()).isLessThan(10_000);
        assertThat(excludesLastRelease()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void groupRaisesItsRevisionsOnlyIfItKeepsTheLastReleaseOut(boolean allowsRollback) {
        cluster.allowsRollback = allowsRollback;
        cluster.bootstrap();

        repair(hostsOf(FIRST).get(0), group -> group == FIRST);
        HOSTS.forEach(cluster::start);
        cluster.awaitSettled();

        long offset = cluster.await(new ShardCalls(host("h1"), TIMEOUT).state(FIRST)).revisionOffset;
        assertThat(offset > 1L << 32).isEqualTo(excludesLastRelease()).isEqualTo(!allowsRollback);
    }

    @Test
    void repairKeepsNoHostOutThatTheGroupNeedsForItsCopies() {
        cluster.bootstrap();
        String survivor = hostsOf(FIRST).get(0);
        repair(survivor, group -> group == FIRST);
        for (String id : HOSTS) {
            cluster.allowsRollback = !id.equals(survivor);
            cluster.start(id);
        }
        cluster.awaitSettled();
        cluster.stage.runFor(60_000);

        assertThat(excludesLastRelease()).isFalse();
        assertThat(hostsOf(FIRST)).hasSize(3);
    }

    @Test
    void revisionFollowsTheBytesOfTheLastRelease() {
        Step.Resolve plain = new Step.Resolve(1, 2, Ranges.EMPTY, Ranges.EMPTY, 3, true);
        byte[] raising = plain.withRevision(4).encode();

        assertThat(HexFormat.of().formatHex(raising))
                .isEqualTo(HexFormat.of().formatHex(plain.encode()) + "0000000000000004");
        Wire.Reader in = new Wire.Reader(raising);
        assertThat(Step.decode(in.unsignedByte(), in).encode()).isEqualTo(raising);
    }

    private boolean excludesLastRelease() {
        return host(hostsOf(FIRST).get(0)).info(FIRST).membership().features().supports(GroupFeatures.RUNS);
    }

    private static LongSummaryStatistics writeAll(ShardStage stage) {
        Shards shards = stage.on(stage.up().get(0));
        return Workload.KEYS.stream()
                .mapToLong(key -> stage.await(shards.propose(bytes(key), bytes("1,"), TIMEOUT))
                        .value())
                .summaryStatistics();
    }
}
