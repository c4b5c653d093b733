package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Group 1 is on h1 to h3, and led by h1. Its lookups take time. */
@Tag("slow")
class SlowReadsTest {
    private static final byte[] QUERY = ByteBuffer.allocate(4).putInt(8).array();
    private static final long HOUR_MS = 3_600_000;
    /** Earlier releases repeated every read after 2 s. The rest is for the election and the second attempt. */
    private static final long LEAVE_MS = 2_500;

    enum Caller {
        CLIENT,
        CLIENT_BEHIND_A_RELAY,
        NON_MEMBER,
        FOLLOWER,
        LEADER
    }

    /** The hosts that have begun a lookup, once for each. */
    private final List<String> lookups = new ArrayList<>();

    private Fleet fleet = create(StateMachineKind.CONCURRENT);
    private long leaderLookupMs;
    private long otherLookupMs;

    @AfterEach
    void end() {
        fleet.stage.world().end();
    }

    @ParameterizedTest
    @EnumSource
    void slowQueryRunsOnce(Caller caller) {
        var reader = reader(caller);
        long term = fleet.host(1).leader(1).term();
        leaderLookupMs = 25_000;
        var read = reader.apply(LONG);
        fleet.stage.runFor(20_000);

        assertThat(fleet.host(1).health().problemsOf(ProblemKind.STUCK)).isEmpty();
        assertThat(fleet.host(1).health()).matches(found -> Problems.names(found, ProblemKind.SLOW_CALLS, 1));
        assertThat(fleet.host(1).health().ready()).isTrue();
        fleet.write(2);
        fleet.await(read);
        assertThat(lookups).containsExactly("h1");
        assertThat(fleet.host(1).leader(1).term()).isEqualTo(term);
    }

    @ParameterizedTest
    @EnumSource
    void queryThatOutlastsItsTimeoutRunsOnce(Caller caller) {
        var reader = reader(caller);
        leaderLookupMs = 9_000;
        long startMs = fleet.stage.nowMs();

        var read = reader.apply(Duration.ofSeconds(5));

        fleet.assertFails(read, FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        assertThat(fleet.stage.nowMs() - startMs).isBetween(5_000L, 5_050L);
        assertThat(lookups).containsExactly("h1");
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LEADER")
    void readMovesAwayFromAFrozenLeader(Caller caller) {
        var reader = reader(caller);

        fleet.stage.world().host(1).pause(HOUR_MS * 1_000_000);

        assertAnsweredByAnotherHost(reader.apply(LONG));
    }

    /** Its transport still sends receipts, so it is not silent. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LEADER")
    void readMovesAwayFromALeaderWithHungStepWorkers(Caller caller) {
        var reader = reader(caller);

        fleet.stage.hang("h1", IntStream.range(0, 8).mapToObj(i -> "step-" + i).toArray(String[]::new));

        assertAnsweredByAnotherHost(reader.apply(LONG));
    }

    /** It still answers its caller's probes. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LEADER")
    void readMovesAwayFromALeaderWithoutFollowers(Caller caller) {
        var reader = reader(caller);

        fleet.mute(1, 2);
        fleet.mute(1, 3);
        var read = reader.apply(LONG);

        // Behind a relay, the client needs one more round of lookups.
        assertThat(fleet.stage.runUntil(read::isDone, LEAVE_MS + 500)).isTrue();
        assertAnsweredByAnotherHost(read);
    }

    /** The former leader claims to lead until it notices the loss of its quorum, long after the election. */
    @ParameterizedTest
    @EnumSource(names = {"CLIENT", "NON_MEMBER"})
    void deposedLeaderDoesNotTakeAReadBackFromItsSuccessor(Caller caller) {
        var reader = reader(caller);
        leaderLookupMs = 9_000;
        otherLookupMs = 9_000;
        var read = reader.apply(LONG);
        fleet.stage.runFor(2_200);

        fleet.stage.partition(List.of("h1"), List.of("h2", "h3"));

        fleet.await(read);
        // A client asks the former leader for the leader, which that host no longer knows.
        assertThat(lookups).hasSize(caller == Caller.CLIENT ? 2 : 1);
    }

    /** A full inbox or send queue drops frames in the same way: the connection stays, and so does the leader. */
    @ParameterizedTest
    @CsvSource({
        "FOLLOWER, h2, h1, 1",
        "FOLLOWER, h1, h2, 2",
        "NON_MEMBER, h4, h1, 1",
        "NON_MEMBER, h1, h4, 2",
        "CLIENT_BEHIND_A_RELAY, h4, h1, 1",
        "CLIENT_BEHIND_A_RELAY, h1, h4, 2"
    })
    void lostQueryOrAnswerIsRepeated(Caller caller, String from, String to, int runs) {
        var reader = reader(caller);
        fleet.stage.setLoss(from, to, 100);
        var read = reader.apply(LONG);
        fleet.stage.runFor(50);
        fleet.stage.setLoss(from, to, 0);

        assertThat(fleet.stage.runUntil(read::isDone, LEAVE_MS)).isTrue();
        assertThat(read).isCompleted();
        assertThat(lookups).hasSize(runs).containsOnly("h1");
    }

    /** Each delay lets the answer cross a check of the query at another point. */
    @Test
    void answerInTransitIsNotTakenForLost() {
        var reader = reader(Caller.NON_MEMBER);
        fleet.stage.setDelays(40);
        for (leaderLookupMs = 2_000; leaderLookupMs < 2_600; leaderLookupMs += 30) {
            lookups.clear();
            fleet.await(reader.apply(LONG));
            assertThat(lookups).containsExactly("h1");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CLIENT", "NON_MEMBER", "LEADER"})
    void readsPassAHungLookupOfTheirBatch(Caller caller) {
        var reader = reader(caller);
        leaderLookupMs = HOUR_MS;
        List<CompletableFuture<?>> reads = new ArrayList<>();
        IntStream.range(0, 20).forEach(any -> reads.add(reader.apply(LONG)));
        fleet.until(() -> !lookups.isEmpty());
        leaderLookupMs = 0;

        fleet.stage.runFor(LEAVE_MS);

        assertThat(reads).filteredOn(read -> !read.isDone()).hasSize(1);
        assertThat(lookups).hasSize(20);
    }

    @ParameterizedTest
    @EnumSource
    void queryThatHasBegunIsAnsweredByTheFormerLeader(Caller caller) {
        var reader = reader(caller);
        leaderLookupMs = 25_000;
        var read = reader.apply(LONG);
        fleet.stage.runFor(7_000);

        fleet.await(fleet.host(1).transferLeadership(1, 3, Fleet.TIMEOUT));
        fleet.until(read::isDone, 20_000);

        assertThat(read).isCompleted();
        assertThat(lookups).containsExactly("h1");
    }

    @ParameterizedTest
    @EnumSource
    void queryBehindAHungOneMovesToTheNextLeader(Caller caller) {
        use(StateMachineKind.IN_MEMORY);
        var reader = reader(caller);
        leaderLookupMs = HOUR_MS;
        var hung = reader.apply(LONG);
        fleet.stage.runFor(100);
        var waiting = reader.apply(LONG);
        fleet.stage.runFor(2_000);

        fleet.await(fleet.host(1).transferLeadership(1, 3, Fleet.TIMEOUT));

        assertAnsweredByAnotherHost(waiting);
        assertThat(hung).isNotDone();
        assertThat(lookups).containsExactly("h1", "h3");
    }

    @Test
    void lookupsThatBlockTheOtherReadsMakeTheirReplicaStuck() {
        var reader = reader(Caller.CLIENT);
        leaderLookupMs = HOUR_MS;
        for (int i = 0; i < 4; i++) {
            var unused = reader.apply(LONG);
            fleet.stage.runFor(500);
        }
        fleet.stage.runFor(15_000);
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.STUCK)).isEmpty();

        fleet.await(reader.apply(LONG));

        assertThat(fleet.host(1).health().problemsOf(ProblemKind.STUCK)).isNotEmpty();
        assertThat(lookups).hasSize(5).last().isNotEqualTo("h1");
    }

    @Test
    void readsThatTimeOutBetweenTwoChecksMakeTheirReplicaStuck() {
        var reader = reader(Caller.NON_MEMBER);
        leaderLookupMs = HOUR_MS;

        for (int second = 0; second < 20; second++) {
            var unused = reader.apply(Duration.ofMillis(50));
            fleet.stage.runFor(1_000);
        }

        assertThat(fleet.host(1).health().problemsOf(ProblemKind.STUCK)).isNotEmpty();
        assertAnsweredByAnotherHost(reader.apply(LONG));
    }

    /** They fill the threads of slow groups before each group has its share. */
    @Test
    void groupsLeaveAHostOnWhichAllLookupsHang() {
        slowDownLookups(10, HOUR_MS);
        List<CompletableFuture<?>> reads = new ArrayList<>();

        for (int second = 0; second < 25; second++) {
            reads.clear();
            IntStream.range(2, 12)
                    .forEach(group -> reads.add(fleet.host(4).query(group, QUERY, Duration.ofSeconds(5))));
            fleet.stage.runFor(1_000);
        }

        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
    }

    /** No thread is left that could take a read from the queue and make it wait for its replica. */
    @Test
    void groupsLeaveAHostWhoseLookupThreadsAllHang() {
        slowDownLookups(270, HOUR_MS);
        for (int round = 0; round < 2; round++) {
            IntStream.range(2, 272).forEach(group -> {
                var unused = fleet.host(1).read(group, "count", LONG);
            });
            fleet.stage.runFor(8_000);
        }

        assertThat(IntStream.range(2, 272).filter(group -> fleet.leaderOf(group, 2) != 1))
                .hasSizeGreaterThanOrEqualTo(256);
    }

    @Test
    void groupWithOneSlowLookupDoesNotWaitForTheSlowGroups() {
        var reader = reader(Caller.NON_MEMBER);
        slowDownLookups(8, 8_000);

        for (int second = 0; second < 12; second++) {
            IntStream.range(2, 10).forEach(group -> {
                var unused = fleet.host(4).query(group, QUERY, LONG);
            });
            leaderLookupMs = second == 5 ? 600 : 0;
            var read = reader.apply(LONG);
            fleet.stage.runFor(1_000);
            assertThat(read).isCompleted();
        }
    }

    @Test
    void replicaIsStuckAgainIfOnlyOneOfItsLookupsReturns() {
        var reader = reader(Caller.LEADER);
        for (long lookupMs : List.of(HOUR_MS, 25_000L)) {
            leaderLookupMs = lookupMs;
            var unused = reader.apply(LONG);
            fleet.stage.runFor(500);
        }
        leaderLookupMs = 0;
        slowDownLookups(8, HOUR_MS);

        for (int second = 0; second < 40; second++) {
            for (int group = 1; group < 10; group++) {
                var unused = fleet.host(1).read(group, "count", LONG);
            }
            fleet.stage.runFor(1_000);
        }

        assertThat(fleet.host(1).info(1).problemsOf(ProblemKind.STUCK)).isNotEmpty();
        assertThatThrownBy(() -> fleet.host(1).reads().stale(1, "count"))
                .hasMessageContaining(fleet.host(1).info(1).status());
    }

    /** Creates that many groups from 2 on, whose lookups are slow on their leader h1. */
    private void slowDownLookups(int groups, long lookupMs) {
        for (int group = 2; group < 2 + groups; group++) {
            fleet.create(group, 3);
            fleet.disk("h1", group).beforeLookup = () -> fleet.stage.block("h1", lookupMs);
        }
    }

    @ParameterizedTest
    @EnumSource
    void lookupLearnsThatItsDeadlineHasPassed(StateMachineKind kind) {
        use(kind);
        List<Long> endedMs = lookUpUntilStopped();
        long startMs = fleet.stage.nowMs();

        var read = fleet.host(4).query(1, QUERY, Duration.ofSeconds(3));
        fleet.assertFails(read, FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        fleet.stage.runFor(100);

        assertThat(endedMs).hasSize(1);
        assertThat(endedMs.get(0) - startMs).isBetween(2_600L, 3_100L);
    }

    @ParameterizedTest
    @EnumSource
    void answerOfALookupThatHasSeenItsReplicaStopIsDiscarded(StateMachineKind kind) {
        use(kind);
        List<Long> endedMs = lookUpUntilStopped();
        var read = fleet.host(1).read(1, "count", LONG);
        fleet.stage.runFor(1_000);

        fleet.await(fleet.host(1).groups().stopReplica(1));

        assertThat(endedMs).hasSize(1);
        fleet.assertFails(read, FlotillaException.Unavailable.class, Outcome.NOT_APPLIED);
    }

    /** Returns the times at which the leader's lookups have seen their signal. They then answer. */
    private List<Long> lookUpUntilStopped() {
        List<Long> endedMs = new ArrayList<>();
        fleet.disk("h1", 1).beforeLookup = () -> {
            while (!StopSignal.ofLookup().isStopped()) {
                fleet.stage.block("h1", 10);
            }
            endedMs.add(fleet.stage.nowMs());
        };
        return endedMs;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void longCommandLeavesTheHostsReady(int voters) {
        fleet.create(2, voters);
        List<String> members = Fleet.HOSTS.subList(0, voters);
        members.forEach(host -> fleet.disk(host, 2).duringNextUpdate(() -> fleet.stage.block(host, 45_000)));

        var write = fleet.host(1).propose(2, COMMAND, LONG);

        while (!write.isDone()) {
            assertThat(members).allMatch(host -> fleet.stage.host(host).health().ready());
            fleet.stage.runFor(200);
        }
        assertThat(write).isCompleted();
    }

    @Test
    void replicaThatIsStuckAloneMakesItsHostUnready() {
        fleet.disk("h2", 1).duringNextUpdate(() -> fleet.stage.block("h2", HOUR_MS));
        fleet.write(1);

        fleet.until(() -> !fleet.host(2).health().ready(), 15_000);
    }

    @ParameterizedTest
    @EnumSource
    void burstOfReadsTakesTurnsWithWritesAndIsNotStuck(StateMachineKind kind) {
        use(kind);
        CompletableFuture<?> reads = burst(3_000);

        while (!reads.isDone()) {
            fleet.await(fleet.host(1).propose(1, COMMAND, Duration.ofMillis(100), Routing.FORWARD));
            assertThat(fleet.host(1).health().problemsOf(ProblemKind.STUCK)).isEmpty();
            fleet.stage.runFor(200);
        }

        assertThat(reads).isCompleted();
        assertThat(lookups).hasSize(3_000);
    }

    @Test
    void readsThatWaitForTheirTurnFailWhenTheReplicaStops() {
        use(StateMachineKind.IN_MEMORY);
        CompletableFuture<?> reads = burst(3_000);
        fleet.stage.runFor(1_000);

        var unused = fleet.host(1).groups().stopReplica(1);

        fleet.until(reads::isDone, 500);
        assertThat(fleet.failure(reads)).hasCauseInstanceOf(FlotillaException.Stopped.class);
    }

    @Test
    void batchIsReportedOnlyWhileOneOfItsLookupsHangs() {
        CompletableFuture<?> reads = burst(3_000);
        fleet.stage.runFor(100);
        leaderLookupMs = 14_000;
        fleet.stage.runFor(100);
        leaderLookupMs = 5;

        fleet.until(() -> fleet.host(1).health().has(ProblemKind.SLOW_CALLS));
        fleet.until(() -> !fleet.host(1).health().has(ProblemKind.SLOW_CALLS));

        assertThat(reads).isNotDone();
    }

    @Test
    void batchOfSlowCommandsIsNotStuck() {
        Runnable[] slow = new Runnable[1];
        slow[0] = () -> {
            fleet.disk("h1", 1).duringNextUpdate(slow[0]);
            fleet.stage.block("h1", 3_000);
        };
        fleet.disk("h1", 1).duringNextUpdate(slow[0]);

        var writes = CompletableFuture.allOf(IntStream.range(0, 8)
                .mapToObj(i -> fleet.host(1).propose(1, COMMAND, LONG, Routing.FORWARD))
                .toArray(CompletableFuture<?>[]::new));

        while (!writes.isDone()) {
            assertThat(fleet.host(1).health().problemsOf(ProblemKind.STUCK)).isEmpty();
            fleet.stage.runFor(500);
        }
    }

    private Fleet create(StateMachineKind kind) {
        Fleet created = Fleet.blocking(
                        kind, (host, config) -> config.clients(ClientAccess.writers(ClientAccess.ANY_CLIENT)))
                .create(1, 3);
        for (String host : Fleet.HOSTS) {
            created.disk(host, 1).beforeLookup = () -> {
                lookups.add(host);
                created.stage.block(host, host.equals("h1") ? leaderLookupMs : otherLookupMs);
            };
        }
        return created;
    }

    private void use(StateMachineKind kind) {
        end();
        fleet = create(kind);
    }

    private CompletableFuture<?> burst(int count) {
        leaderLookupMs = 5;
        return CompletableFuture.allOf(IntStream.range(0, count)
                .mapToObj(i -> fleet.host(1).read(1, "count", LONG))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Returns a reader that has found the leader. */
    private Function<Duration, CompletableFuture<?>> reader(Caller caller) {
        Function<Duration, CompletableFuture<?>> reader = switch (caller) {
            case CLIENT, CLIENT_BEHIND_A_RELAY -> {
                Stage stage = fleet.stage;
                ClientProcess process = stage.startClient("h5", List.of("h4:1"), config -> {});
                if (caller == Caller.CLIENT_BEHIND_A_RELAY) {
                    Fleet.HOSTS.forEach(host -> process.network().setCut(host, true));
                }
                yield timeout -> process.client().query(1, QUERY, timeout);
            }
            case NON_MEMBER -> timeout -> fleet.host(4).query(1, QUERY, timeout);
            case FOLLOWER -> timeout -> fleet.host(2).reads().onLeader(1, QUERY, timeout);
            case LEADER -> timeout -> fleet.host(1).reads().onLeader(1, QUERY, timeout);
        };
        fleet.await(reader.apply(LONG));
        fleet.stage.runFor(300);
        fleet.await(reader.apply(LONG));
        lookups.clear();
        return reader;
    }

    private void assertAnsweredByAnotherHost(CompletableFuture<?> read) {
        long startMs = fleet.stage.nowMs();
        fleet.await(read);
        assertThat(fleet.stage.nowMs() - startMs).isLessThan(LEAVE_MS);
        assertThat(lookups).last().isNotEqualTo("h1");
    }
}
