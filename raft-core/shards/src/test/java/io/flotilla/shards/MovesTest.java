package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.HOSTS;
import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.StateInfo;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.move.CapacityCheck;
import io.flotilla.shards.move.StepSize;
import io.flotilla.statemachine.directory.OpenFiles;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a move takes, and what it waits for. */
@Tag("slow")
class MovesTest {
    private final ShardStage cluster = new ShardStage(1, 2);

    @Test
    void resizeWaitsForDescriptorsButAShrinkDoesNot() {
        Shards shards = filled();
        cluster.fewDescriptors.add("h3");
        assertThat(stalled(shards, 4).problemValues())
                .singleElement()
                .matches(problem -> problem.kind() == ProblemKind.SHARD_WORK_WAITS
                        && problem.text().contains("h3"));
        assertThat(cluster.await(cluster.stage.host("h1").groups().list(TIMEOUT)))
                .hasSize(3);
        assertThat(cluster.await(shards.resize(1, TIMEOUT)).groups()).hasSize(1);
    }

    @Test
    void diskThatRunsLowAfterAGiveHoldsOnlyTheNextOne() {
        Shards shards = filled();
        cluster.around = (group, command, store, update) -> {
            if (command.copyBytes()[0] == Opcode.GIVE.code()) {
                cluster.lowDisks.addAll(HOSTS);
            }
            return update.call();
        };
        assertThat(stalled(shards, 1).problemValues())
                .singleElement()
                .matches(problem -> problem.kind() == ProblemKind.SHARD_WORK_WAITS
                        && problem.text().contains("no space"));
        assertThat(Workload.KEYS).allMatch(key -> cluster.read(shards, key).length() == 500);
        cluster.around = (group, command, store, update) -> update.call();
        cluster.lowDisks.clear();
        assertThat(cluster.awaitSettled().groups()).hasSize(1);
    }

    @Test
    void firstGroupsNeedNoSpareSpace() {
        cluster.lowDisks.addAll(HOSTS);
        assertThat(cluster.bootstrap().awaitSettled().groups()).hasSize(2);
    }

    @Test
    void serverThatIsDownHoldsNoResizeUp() {
        Shards shards = filled();
        cluster.crash("h3");
        assertThat(cluster.await(shards.resize(3, TIMEOUT)).groups()).hasSize(3);
    }

    @Test
    void shortagesLeaveTheReserves() {
        assertThat(CapacityCheck.shortage(new OpenFiles(176, 256), 16)).isEmpty();
        assertThat(CapacityCheck.shortage(new OpenFiles(177, 256), 16)).contains("177 of 256", "80 must be free");
        assertThat(CapacityCheck.shortage(new StateInfo(110, 100, 0, 0), 10, 0)).isEmpty();
        assertThat(CapacityCheck.shortage(new StateInfo(109, 100, 0, 0), 10, 0))
                .contains("109 bytes free, and needs 110");
        assertThat(CapacityCheck.shortage(new StateInfo(-1, -1, 0, 0), 10, 0)).isEmpty();
    }

    @Test
    void stepLeavesSpaceForBothCompactionsAndForStepsThatAreNotMeasuredYet() {
        AtomicInteger hurried = new AtomicInteger();
        CapacityCheck.ServerGauge gauge = new CapacityCheck.ServerGauge(
                cluster.schedulerWhile(() -> true), group -> 50 * group, hurried::incrementAndGet);
        StateInfo disk = new StateInfo(165, 100, 0, 0);
        assertThat(gauge.grant(disk, new CapacityCheck.Need(10, 0, 1, 8)))
                .contains("needs 610, of which 500 are for compact");
        assertThat(hurried).hasValue(1);
        assertThat(gauge.grant(disk, new CapacityCheck.Need(10, 0, 1, 0))).isEmpty();
        assertThat(gauge.grant(disk, new CapacityCheck.Need(10, 0, 1, 0))).contains("needs 170");
    }

    @Test
    void partitionAboveTheLimitOfAMessageIsReadOnce() {
        cluster.limits = ShardLimits.DEFAULT;
        AtomicInteger largeReads = new AtomicInteger();
        cluster.afterLookup = (group, query, store, right) -> {
            if (((byte[]) query)[0] == Opcode.PAGE.code() && right instanceof byte[] page && page.length > 1_000) {
                largeReads.incrementAndGet();
            }
            return right;
        };
        Shards shards = cluster.bootstrap().on("h1");
        for (int i = 0; i < 6; i++) {
            cluster.await(shards.propose(Lists.bytes(movingKey()), new byte[500_000], TIMEOUT));
        }
        assertThat(cluster.await(shards.resize(1, TIMEOUT)).groups())
                .singleElement()
                .matches(group -> group.bytes() > 3_000_000);
        assertThat(largeReads).hasValue(1);
    }

    @Test
    void keyThatIsTooLargeIsNamedOnlyToThoseWhoMayListKeys() {
        cluster.keys = (request, key) -> {
            if (request.client().equals("web")) {
                throw new FlotillaException.PermissionDenied("no keys");
            }
        };
        Shards shards = cluster.bootstrap().on("h1");
        cluster.await(shards.propose(Lists.bytes(movingKey()), new byte[200_000], TIMEOUT));
        assertThat(cluster.await(shards.resize(1, TIMEOUT)).problems())
                .singleElement()
                .asString()
                .endsWith('"' + movingKey() + '"');
        assertThat(cluster.await(Shards.of(cluster.client("web"), cluster.scheduler)
                                .status(TIMEOUT))
                        .problemsOf(ProblemKind.KEYS_TOO_LARGE))
                .singleElement()
                .asString()
                .doesNotContain(movingKey());
    }

    @Test
    void stepsGrowOnlyWithTheRoundTripAndShrinkOnAThinLink() {
        StepSize pace = new StepSize();
        pace.onRoundTrip(1, 2);
        pace.onRoundTrip(1, 200);
        pace.onStep(4);
        assertThat(pace.pages()).isOne();
        pace.onRoundTrip(2, 80);
        for (int i = 0; i < 9; i++) {
            pace.onStep(330);
        }
        assertThat(pace.pages()).isEqualTo(16);
        pace.onStep(900);
        pace.onFailure();
        assertThat(pace.pages()).isEqualTo(4);
    }

    private static String movingKey() {
        return Workload.KEYS.stream()
                .filter(key -> RowKeys.hash(Lists.bytes(key)) >= Ranges.END / 2)
                .findFirst()
                .orElseThrow();
    }

    private Shards filled() {
        Shards shards = cluster.bootstrap().on("h1");
        Workload.KEYS.forEach(key -> cluster.await(shards.propose(Lists.bytes(key), new byte[500], TIMEOUT)));
        return shards;
    }

    private ShardStatus stalled(Shards shards, int groups) {
        cluster.await(shards.startResize(groups, TIMEOUT));
        cluster.stage.runFor(5_000);
        return cluster.await(shards.status(TIMEOUT));
    }
}
