package io.flotilla.fleet.machines;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.LogEntry;
import io.flotilla.ProblemKind;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Alarms;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.Compression;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class TimerTest {
    private final Alarms alarms = new Alarms();
    private final Fleet fleet = alarms.fleet.create(1, 3);

    private void assertFires(long dueMs, long maxLateMs) {
        fleet.stage.runFor(dueMs + maxLateMs + 1_000 - fleet.stage.nowMs());
        assertThat(alarms.firedMs).hasSize(1);
        assertThat(alarms.firedMs.firstEntry().getValue()).isBetween(dueMs, dueMs + maxLateMs);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 200, 30_000, 600_000})
    void firesAtTheSameIndexOnEveryReplica(long delayMs) {
        assertFires(alarms.set(delayMs), 50);
        for (String host : List.of("h1", "h2", "h3")) {
            assertThat(alarms.calls(host)).containsOnlyOnce("fired " + alarms.firedMs.firstKey());
        }
    }

    @Test
    void earlierDeadlineOvertakesAVeryDistantOne() {
        alarms.set(Long.MAX_VALUE - 1_000_000);
        long lastIndex = fleet.host(1).info(1).lastIndex();
        fleet.stage.runFor(100_000);
        assertThat(fleet.host(1).info(1).lastIndex()).isEqualTo(lastIndex);
        assertFires(alarms.set(500), 50);
    }

    @Test
    void firesAfterASleepingLeaderHasDied() {
        long dueMs = alarms.set(30_000);
        fleet.stage.runFor(15_000);
        fleet.crash(1);
        assertFires(dueMs, 100);
    }

    @Test
    void restartOfAllHostsLosesOnlyTheTimeSinceTheLastCheckpoint() {
        long dueMs = alarms.set(200_000);
        fleet.stage.runFor(130_000);
        IntStream.rangeClosed(1, 3).forEach(host -> fleet.await(fleet.host(host).snapshot(1, TIMEOUT)));
        IntStream.rangeClosed(1, 3).forEach(fleet::restart);
        assertFires(dueMs, 20_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void transferToARestartedHostLosesNoTime(boolean drain) {
        long dueMs = alarms.set(50_000);
        fleet.stage.runFor(30_000);
        for (int host = 2; host <= 3; host++) {
            fleet.restart(host);
            fleet.stage.runFor(3_000);
        }
        if (drain) {
            assertThat(fleet.await(fleet.host(1).drain(TIMEOUT))).isEmpty();
        } else {
            fleet.await(fleet.host(1).transferLeadership(1, 2, TIMEOUT));
        }
        assertFires(dueMs, 100);
    }

    @Test
    void firesInManyGroupsAtOnce() {
        long groups = 2_400;
        for (long group = 2; group <= groups; group++) {
            fleet.host(1).startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), fleet.factory("h1", group));
        }
        fleet.stage.runFor(5_000);
        LongStream.rangeClosed(1, groups)
                .mapToObj(group -> alarms.client(1, group).propose(10_000L, TIMEOUT))
                .toList()
                .forEach(fleet::await);
        fleet.stage.runFor(10_200);
        assertThat(alarms.calls("h1").stream()
                        .filter(call -> call.startsWith("fired"))
                        .count())
                .isEqualTo(groups);
    }

    @Test
    void deadlineThatNeverClearsIsPacedAndReported() {
        alarms.keepsDeadlines = true;
        alarms.set(0);
        fleet.until(() -> fleet.host(1).health().has(ProblemKind.TIMER_REPEATS));
        long before = fleet.host(1).info(1).lastIndex();
        fleet.stage.runFor(2_000);
        assertThat(fleet.host(1).info(1).lastIndex() - before).isBetween(15L, 21L);

        alarms.keepsDeadlines = false;
        fleet.until(() -> !fleet.host(1).health().has(ProblemKind.TIMER_REPEATS));
    }

    @Test
    void timeCanStartOnRequest() {
        alarms.startsTimeAutomatically = false;
        IntStream.rangeClosed(1, 3).forEach(fleet::restart);
        fleet.stage.runFor(5_000);
        assertThat(fleet.await(alarms.client(1, 1).propose(Alarms.NO_TIMER, TIMEOUT))
                        .result())
                .isZero();

        fleet.await(fleet.host(4).groups().enableTime(1, TIMEOUT));
        fleet.stage.runFor(1_000);
        assertThat(fleet.await(alarms.client(1, 1).propose(Alarms.NO_TIMER, TIMEOUT))
                        .result())
                .isGreaterThanOrEqualTo(1_000);
    }

    @Test
    void replicaWithoutTimersIsQuarantinedAtATimerEntry() {
        fleet.machines = (host, group) -> fleet.disk(host, group).factory();
        fleet.restart(3);
        assertFires(alarms.set(100), 50);
        fleet.until(() -> fleet.host(3)
                .health()
                .problemsOf(ProblemKind.QUARANTINED)
                .toString()
                .contains("TimedStateMachine"));
    }

    @Test
    void logShowsCommandsWithoutTheirTimestamps() {
        alarms.set(7);
        fleet.await(alarms.client(1, 1).proposeExactlyOnce(7L, TIMEOUT));
        assertThat(fleet.host(1).reads().log(1, 1, 1 << 20).stream()
                        .map(LogEntry::command)
                        .filter(command -> command.length > 0))
                .hasSize(2)
                .allSatisfy(command -> assertThat(command).containsExactly(0, 0, 0, 0, 0, 0, 0, 7));
    }

    @Test
    void timedEntriesKeepTheirLayout() {
        EntryBlock block = EntryBlockBuilder.timed(EntryKind.COMMAND, List.of(COMMAND), 0x0405, 1, 1, 1);
        assertThat(block.bytes()).endsWith(11, 0, 0, 0, 17, 1, 2, 3, 5, 4, 0, 0, 0, 0, 0, 0);
        byte[] tooShort =
                EntryBlockBuilder.single(EntryKind.TIMER, COMMAND, 1, 1, 1).bytes();
        assertThatThrownBy(() -> EntryBlock.parse(tooShort, 0, tooShort.length, 1))
                .isInstanceOf(CorruptBlockException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void replicasAgreeAfterALeaderThatWasUpgradedLast(int nextLeader) {
        alarms.set(Alarms.NO_TIMER);
        fleet.stage.runFor(100_000);
        alarms.set(Alarms.NO_TIMER);
        fleet.stage.runFor(500);
        alarms.savesNoTime = true;
        fleet.await(fleet.host(3).snapshot(1, TIMEOUT));
        alarms.savesNoTime = false;
        fleet.restart(3);
        fleet.stage.runFor(2_000);
        fleet.await(fleet.host(1).transferLeadership(1, 3, TIMEOUT));

        long dueMs = alarms.set(10_000);
        fleet.await(fleet.host(3).transferLeadership(1, nextLeader, TIMEOUT));
        alarms.set(0);
        fleet.stage.runFor(11_000);
        assertThat(alarms.firedMs).hasSize(2);
        assertThat(alarms.firedMs.lastEntry().getValue()).isGreaterThanOrEqualTo(dueMs);
        for (String host : List.of("h1", "h2", "h3")) {
            assertThat(alarms.calls(host))
                    .endsWith("fired " + alarms.firedMs.firstKey(), "fired " + alarms.firedMs.lastKey());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void moveToANewHostLosesNoTime(int caller) {
        long dueMs = alarms.set(50_000);
        fleet.stage.runFor(30_000);
        var unused = fleet.host(caller).reconfigure(1, Map.of("h4", MemberSpec.voter("")), TIMEOUT);
        assertFires(dueMs, 2_000);
        assertThat(fleet.host(4).leader(1).hostId()).isEqualTo("h4");
    }

    @Test
    void firesWhileProposalsFillTheMemoryLimit() {
        Map<Long, String> members = Map.of(1L, "h1", 2L, "h2");
        // Each command counts 72 bytes, so they fill this limit exactly.
        members.forEach((id, host) -> fleet.stage
                .host(host)
                .startReplica(
                        GroupConfig.founding(2, id, members).withMaxUncommittedBytes(72 * 15_000),
                        fleet.factory(host, 2)));
        fleet.await(fleet.host(1).transferLeadership(2, 1, TIMEOUT));
        fleet.await(alarms.client(1, 2).propose(500L, TIMEOUT));
        fleet.stage.setDelays(70);
        for (int ms = 0; ms < 2_000 && alarms.firedMs.isEmpty(); ms++) {
            CompletableFuture<?> write;
            do {
                write = alarms.client(1, 2).propose(Alarms.NO_TIMER, TIMEOUT);
            } while (!write.isDone());
            fleet.stage.runFor(1);
        }
        assertThat(alarms.firedMs).hasSize(1);
    }

    @Test
    void firesInACompressedGroupWhoseQuorumNeedsAWitness() {
        fleet.await(fleet.host(1).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        long dueMs = alarms.set(30_000);
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), TIMEOUT));
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.await(fleet.host(1).groups().setLease(1, Fleet.SHORT, TIMEOUT));
        fleet.stage.runFor(15_000);
        fleet.crash(1);
        assertFires(dueMs, 100);
    }

    @Test
    void firesOnALeaderThatGotTheDeadlineFromASnapshot() {
        long dueMs = alarms.set(40_000);
        fleet.stage.runFor(500);
        IntStream.rangeClosed(1, 3).forEach(host -> fleet.await(fleet.host(host).snapshot(1, TIMEOUT)));
        fleet.stage.runFor(10_000);
        fleet.await(fleet.host(1).reconfigure(1, Map.of("h4", MemberSpec.voter("")), TIMEOUT));
        assertFires(dueMs, 2_000);
    }
}
