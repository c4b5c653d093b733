package io.flotilla.fleet.load;

import static io.flotilla.engine.runtime.InternalLimits.PRODUCTION;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.testkit.CounterMachine;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The log entries of all groups share one limit, whatever keeps them in memory. */
@Tag("slow")
class LogMemoryTest {
    private static final int GROUPS = 200;
    private static final byte[] COMMAND = new byte[10_000];
    private static final long LIMIT_BYTES = 200_000;
    /** A tenth of the bytes that the groups write. */
    private static final long SLACK_BYTES = (long) GROUPS * COMMAND.length / 10;

    private final Fleet groups = Fleet.manyGroups(
            GROUPS,
            Fleet.limits(
                    PRODUCTION.pacedRounds(),
                    PRODUCTION.groupsInProgress(),
                    PRODUCTION.manyAwake(),
                    PRODUCTION.logBlocks(),
                    LIMIT_BYTES));

    private long mostBytes;

    @BeforeEach
    void moveLeadersOffTheThirdHost() {
        groups.poll(groups.stage.host("h3").drain(TIMEOUT)::isDone, 11_000);
    }

    private void measure() {
        for (NodeHost host : groups.stage.hosts().values()) {
            mostBytes = Math.max(mostBytes, host.info().underWay().getOrDefault("log_memory_bytes", 0L));
        }
    }

    private void writeToEachGroup() {
        groups.ids().forEach(group -> {
            CompletableFuture<?> write = groups.leaderHost(group).propose(group, COMMAND, TIMEOUT, Routing.FORWARD);
            assertThat(groups.stage.runUntil(write::isDone, 11_000)).isTrue();
            write.join();
        });
        for (int i = 0; i < 20; i++) {
            groups.stage.runFor(50);
            measure();
        }
    }

    private void awaitCatchUp() {
        List<Long> lastIndexes = groups.stage.host("h1").info().groups().stream()
                .map(info -> info.lastIndex())
                .toList();
        groups.poll(
                () -> {
                    measure();
                    return groups.stage.host("h3").info().groups().stream()
                            .allMatch(info -> info.appliedIndex() >= lastIndexes.get((int) info.groupId() - 1));
                },
                60_000);
    }

    @Test
    void leadersCacheLittleForAFollowerThatIsCutOff() {
        groups.stage.partition(List.of("h3"), List.of("h1", "h2"));
        writeToEachGroup();
        groups.stage.heal();
        awaitCatchUp();

        assertThat(mostBytes).isBetween((long) COMMAND.length, LIMIT_BYTES + SLACK_BYTES);
    }

    @Test
    void replayReadsLittleWhileNoApplyThreadRunsAndFinishesLater() {
        writeToEachGroup();
        writeToEachGroup(); // stores the commit index of the first writes
        groups.crash(3);
        groups.startHost(3, CounterMachine.factory());
        groups.stage.hang(
                "h3",
                IntStream.range(0, 100).mapToObj(number -> "apply-" + number).toArray(String[]::new));
        groups.stage.runFor(20_000);
        measure();
        groups.stage.hang("h3");
        awaitCatchUp();

        assertThat(mostBytes).isBetween(LIMIT_BYTES, LIMIT_BYTES + SLACK_BYTES);
    }

    @Test
    void followerWithAStalledDiskTakesFewEntriesAndCatchesUpLater() {
        groups.stage.hangStore("h3", true);
        writeToEachGroup();
        groups.stage.hangStore("h3", false);
        awaitCatchUp();

        assertThat(mostBytes).isBetween(LIMIT_BYTES, LIMIT_BYTES + SLACK_BYTES);
    }
}
