package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.sun.management.ThreadMXBean;
import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.GroupInfo;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.RecordingSubscriber;
import io.flotilla.model.Compression;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.statemachine.StateMachineKind;
import java.io.DataInput;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Group 1 runs on h1 to h3, and is led by h1. Host h4 has no replica. */
@Tag("long")
class SubscriptionTest {
    /** The indexes of the commands that the group has executed. */
    private final List<Long> executed = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // each test calls start
    private Fleet fleet;

    private void start(StateMachineKind kind, long retainBytes) {
        fleet = new Fleet(kind);
        fleet.groupSettings = config -> config.withRetainLogBytes(retainBytes);
        fleet.create(1, 3);
    }

    private RecordingSubscriber<LogEntry> subscribe(int host, long fromIndex, long demand) {
        return new RecordingSubscriber<>(fleet.host(host).reads().subscribe(1, LogPosition.ofIndex(fromIndex)), demand);
    }

    private RecordingSubscriber<LogEntry> subscribe(int host) {
        return subscribe(host, 1, Long.MAX_VALUE);
    }

    private void write(int host, int count, int bytes) {
        for (int i = 0; i < count; i++) {
            executed.add(fleet.await(fleet.host(host).propose(1, new byte[bytes], TIMEOUT, Routing.FORWARD))
                    .index());
        }
    }

    /** Appends a session command that runs, a duplicate of it, and one of a closed session. */
    private void writeWithSkippedEntries() {
        Session session = fleet.await(fleet.host(1).openSession(1, TIMEOUT));
        SessionCommand command = session.prepare(COMMAND);
        SessionCommand late = session.prepare(COMMAND);
        executed.add(fleet.await(fleet.host(1).propose(command, TIMEOUT)).index());
        fleet.await(fleet.host(2).propose(command, TIMEOUT));
        fleet.await(session.close(TIMEOUT));
        fleet.assertFails(
                fleet.host(2).propose(late, TIMEOUT), FlotillaException.SessionExpired.class, Outcome.UNKNOWN);
        write(1, 1, 3);
    }

    /** Takes a snapshot on each host, and leaves time for a sync and a compaction. */
    private void snapshot(int... hosts) {
        for (int host : hosts) {
            fleet.count(host);
            fleet.await(fleet.host(host).snapshot(1, TIMEOUT));
        }
        fleet.stage.runFor(16_000);
    }

    private void assertReceivesAll(RecordingSubscriber<LogEntry> subscriber) {
        fleet.until(() -> subscriber.error != null || subscriber.items.size() >= executed.size());
        assertThat(subscriber.error).isNull();
        assertThat(subscriber.items).extracting(LogEntry::index).isEqualTo(executed);
    }

    private <E> E awaitError(RecordingSubscriber<?> subscriber, Class<E> type) {
        fleet.until(() -> subscriber.error != null);
        assertThat(subscriber.error).isInstanceOf(type);
        return type.cast(Objects.requireNonNull(subscriber.error));
    }

    @Test
    void everyHostDeliversTheExecutedCommandsAcrossTheLossOfTheLeader() {
        start(IN_MEMORY, 0);
        fleet.start(5);
        MemberSpec voter = MemberSpec.voter("");
        var members = Map.of("h1", voter, "h2", voter, "h3", voter, "h5", new MemberSpec(MemberRole.WITNESS, ""));
        fleet.await(fleet.host(1).reconfigure(1, members, TIMEOUT));
        var subscribers = List.of(subscribe(2), subscribe(2), subscribe(4), subscribe(4), subscribe(5));
        writeWithSkippedEntries();
        write(1, 2, Limits.MAX_PAYLOAD_BYTES);
        subscribers.forEach(this::assertReceivesAll);
        fleet.crash(1);
        fleet.stage.runFor(5_000);
        write(2, 3, 0);
        subscribers.forEach(this::assertReceivesAll);
        assertThat(subscribers.get(2).items)
                .usingRecursiveComparison()
                .withEqualsForType(Arrays::equals, byte[].class)
                .isEqualTo(subscribers.get(0).items);
        assertThat(subscribers.get(2).items.get(0).command()).isEqualTo(COMMAND);
    }

    @ParameterizedTest
    @EnumSource
    void skippedEntriesStayHiddenAfterSnapshotsAndRestarts(StateMachineKind kind) {
        start(kind, 1 << 20);
        for (int round = 0; round < 2; round++) {
            writeWithSkippedEntries();
            snapshot(1, 2, 3);
            fleet.disk("h3", 1).writeThrough();
            writeWithSkippedEntries();
            List.of(1, 2, 3).forEach(fleet::restart);
            fleet.count(3);
            assertReceivesAll(subscribe(3));
        }
        snapshot(3);
        fleet.await(fleet.host(3).groups().stopReplica(1));
        fleet.crash(1);
        fleet.crash(2);
        fleet.host(3).groups().startReplica(1, fleet.factory("h3", 1));
        assertReceivesAll(subscribe(3));
    }

    @ParameterizedTest
    @EnumSource
    void retentionIsKeptAndBoundedAcrossRestarts(StateMachineKind kind) {
        start(kind, 20_000);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        for (int round = 0; round < 5; round++) {
            write(1, 8, 960);
            snapshot(4);
            fleet.restart(4);
        }
        snapshot(4);
        GroupInfo info = fleet.host(4).info(1);
        assertThat(info.lastIndex() - info.firstIndex() + 1).isBetween(20L, 24L);
    }

    @ParameterizedTest
    @EnumSource
    void subscriptionFollowsAMoveAndASnapshotInstall(StateMachineKind kind) {
        start(kind, 5_000);
        write(1, 10, 1_000);
        snapshot(1, 2, 3);
        executed.clear();
        long from = fleet.await(fleet.host(4).reads().endPosition(1, TIMEOUT)).nextIndex();
        var subscribers = List.of(subscribe(3, from, 100), subscribe(4, from, 100));
        writeWithSkippedEntries();
        snapshot(1, 2, 3);
        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        writeWithSkippedEntries();
        subscribers.forEach(this::assertReceivesAll);
        assertThat(fleet.host(4).info(1).firstIndex()).isGreaterThan(from);
        assertReceivesAll(subscribe(4, from, 100));
    }

    @ParameterizedTest
    @EnumSource
    void compactionOvertakesOnlyTheSubscriberThatFallsBehind(StateMachineKind kind) {
        fleet = new Fleet(kind);
        fleet.groupSettings = config -> config.withSnapshotAfter(2, 1 << 20);
        fleet.create(1, 3);
        var fast = List.of(
                subscribe(2, fleet.await(fleet.host(2).endPosition(1, TIMEOUT)).nextIndex(), 100),
                subscribe(4, fleet.await(fleet.host(4).endPosition(1, TIMEOUT)).nextIndex(), 100));
        var stalled = subscribe(2, 1, 0);
        fleet.stage.runFor(100);
        fleet.stage.setDelay("h4", "h1", 200);
        write(1, 50, 1_000);
        snapshot(1, 2, 3);
        fast.forEach(this::assertReceivesAll);
        fleet.crash(3);
        stalled.subscription().request(1);
        assertThat(awaitError(stalled, FlotillaException.LogCompacted.class).firstIndex())
                .isEqualTo(executed.get(49) + 1);
        assertThat(stalled.items).isEmpty();
    }

    @Test
    void remoteSubscriptionLeavesAReplicaThatIsCutOff() {
        start(IN_MEMORY, 0);
        var local = subscribe(1);
        var remote = subscribe(4);
        fleet.stage.runFor(100);
        fleet.mute(1, 2);
        fleet.mute(1, 3);
        fleet.stage.runFor(5_000);
        write(2, 3, 3);
        assertReceivesAll(remote);
        CompletableFuture<LogPosition> next = fleet.host(1).reads().endPosition(1, TIMEOUT);
        fleet.stage.heal();
        assertThat(fleet.await(next).nextIndex()).isGreaterThan(executed.get(2));
        assertReceivesAll(local);
    }

    @Test
    void idleSubscriptionsLetTheGroupSleep() {
        start(IN_MEMORY, 0);
        List<RecordingSubscriber<LogEntry>> subscribers = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            subscribers.add(subscribe(1 + i % 4));
        }
        fleet.stage.runFor(10_000);
        for (int second = 0; second < 12; second++) {
            fleet.stage.runFor(1_000);
            assertThat(fleet.host(1 + second % 3).info().counters()).containsEntry("replicas_asleep", 1L);
        }
        write(1, 1, 3);
        subscribers.forEach(this::assertReceivesAll);
    }

    @Test
    void demandAndCancellationLimitDelivery() {
        start(IN_MEMORY, 0);
        write(1, 5, 3);
        var subscriber = subscribe(4, 1, 2);
        fleet.stage.runFor(500);
        assertThat(subscriber.items).hasSize(2);
        subscriber.afterItem = subscriber.subscription()::cancel;
        subscriber.subscription().request(Long.MAX_VALUE);
        subscriber.subscription().request(Long.MAX_VALUE);
        fleet.stage.runFor(500);
        assertThat(subscriber.items).hasSize(3);
    }

    @Test
    void subscribersThatThrowOrBlockDoNotDelayOthers() {
        start(IN_MEMORY, 0);
        var throwing = subscribe(1);
        throwing.afterItem = () -> {
            throw new IllegalStateException("expected by the test");
        };
        List<Boolean> overtaken = new ArrayList<>();
        var blocking = List.of(subscribe(1, 1, 1), subscribe(1, 1, 1), subscribe(1, 1, 1));
        var healthy = subscribe(1);
        blocking.forEach(each ->
                each.afterItem = () -> overtaken.add(fleet.stage.runUntil(() -> !healthy.items.isEmpty(), 200)));
        write(1, 2, 3);
        assertReceivesAll(healthy);
        assertThat(overtaken).containsExactly(true, true, true);
        assertThat(throwing.items).hasSize(1);
    }

    @Test
    void subscriptionsEndWithTypedErrors() {
        start(IN_MEMORY, 0);
        assertThatThrownBy(() -> subscribe(1, 0, 1)).isInstanceOf(FlotillaException.InvalidRequest.class);
        assertThatThrownBy(() -> GroupConfig.joining(1).withRetainLogBytes(-1))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
        var destroyed = List.of(subscribe(1), subscribe(2), subscribe(4));
        var stopped = List.of(subscribe(3), subscribe(3, 1, 0));
        awaitError(subscribe(1, 1, -1), IllegalArgumentException.class);
        awaitError(
                new RecordingSubscriber<>(fleet.host(1).reads().subscribe(9, LogPosition.START), 1),
                FlotillaException.UnknownGroup.class);
        fleet.host(3).close();
        assertThat(stopped).allMatch(each -> each.error instanceof FlotillaException.Stopped);
        awaitError(subscribe(3), FlotillaException.Stopped.class);
        fleet.await(fleet.host(1).groups().destroy(1, TIMEOUT));
        destroyed.forEach(each -> awaitError(each, FlotillaException.GroupDestroyed.class));
    }

    @Test
    void typedSubscriptionStartsFromNowAndEndsAtAnUndecodableCommand() {
        start(IN_MEMORY, 0);
        Codec<Long> number = Codec.of((value, out) -> out.writeLong(value), DataInput::readLong);
        var client = GroupClient.of(fleet.host(2), 1, new GroupCodec<>(number, number, number));
        write(1, 1, Long.BYTES);
        var subscriber = new RecordingSubscriber<>(client.subscribe(fleet.await(client.endPosition(TIMEOUT))), 10);
        List.of(Long.BYTES, 1, Long.BYTES).forEach(bytes -> write(1, 1, bytes));
        assertThat(awaitError(subscriber, FlotillaException.InvalidRequest.class))
                .hasMessageContaining("index " + executed.get(2));
        assertThat(subscriber.items)
                .extracting(GroupClient.Executed::index, GroupClient.Executed::command)
                .containsExactly(tuple(executed.get(1), 0L));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void largeCommandIsCopiedForAFewSubscribersAtATime(int host) {
        start(IN_MEMORY, 0);
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        List<Long> allocatedAtDelivery = new ArrayList<>();
        for (int i = 0; i < 150; i++) {
            var subscriber = subscribe(host);
            subscriber.afterItem = () -> {
                allocatedAtDelivery.add(threads.getCurrentThreadAllocatedBytes());
                subscriber.items.clear();
            };
        }
        fleet.stage.runFor(1_000);
        long before = threads.getCurrentThreadAllocatedBytes();
        write(1, 1, 1_000_000);
        fleet.until(() -> allocatedAtDelivery.size() == 150);
        assertThat(allocatedAtDelivery.get(0) - before).isLessThan(100_000_000);
    }

    @Test
    void queuedFetchesLeaveASilentHostTogether() {
        start(IN_MEMORY, 0);
        var subscribers = Stream.generate(() -> subscribe(4)).limit(100).toList();
        subscribers.forEach(each -> each.afterItem = () -> fleet.mute(1, 4));
        fleet.stage.runFor(1_000);
        write(1, 1, 500_000);
        fleet.stage.runFor(10_000);
        assertThat(subscribers).allMatch(each -> each.items.size() == 1);
    }

    @Test
    void pausedAndCancelledSubscribersDoNotDelayLargeFetches() {
        start(IN_MEMORY, 0);
        write(1, 6, 100_000);
        var cancelled = Stream.generate(() -> subscribe(1)).limit(50).toList();
        cancelled.get(0).afterItem =
                () -> cancelled.forEach(each -> each.subscription().cancel());
        var paused = Stream.generate(() -> subscribe(1, 1, 1)).limit(50).toList();
        fleet.until(() -> paused.stream().allMatch(each -> each.items.size() == 1));
        assertReceivesAll(subscribe(1));
    }

    @Test
    void subscribersThatBlockBrieflyGetMoreThreads() {
        start(IN_MEMORY, 0);
        AtomicInteger running = new AtomicInteger();
        List<Integer> concurrency = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            subscribe(1).afterItem = () -> {
                concurrency.add(running.incrementAndGet());
                fleet.stage.runFor(4);
                running.decrementAndGet();
            };
        }
        write(1, 1, 3);
        fleet.until(() -> concurrency.size() == 50);
        assertThat(concurrency).contains(4);
    }

    private void quarantineHost3() {
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            throw new IllegalStateException("expected by the test");
        });
        write(1, 1, 3);
        fleet.until(() -> fleet.host(3).health().has(ProblemKind.QUARANTINED));
    }

    @Test
    void subscriptionBesideAQuarantinedReplicaSurvivesAnElectionAndAnOutage() {
        start(IN_MEMORY, 0);
        quarantineHost3();
        var subscriber = subscribe(3);
        assertReceivesAll(subscriber);
        fleet.mute(1, 2);
        fleet.stage.runFor(8_000);
        fleet.stage.heal();
        write(1, 1, 3);
        assertReceivesAll(subscriber);

        fleet.crash(1);
        fleet.crash(2);
        fleet.stage.runFor(20_000);
        fleet.start(1);
        fleet.start(2);
        fleet.stage.runFor(5_000);
        write(1, 1, 3);
        assertReceivesAll(subscriber);
    }

    @Test
    void subscriptionSurvivesAQuarantineDuringItsMembershipRead() {
        fleet = Fleet.blocking(IN_MEMORY, (host, config) -> {}).create(1, 1);
        fleet.await(fleet.host(1).groups().setMember(1, "h2", MemberSpec.witness(""), TIMEOUT));
        fleet.await(fleet.host(1).groups().setMember(1, "h3", MemberSpec.learner(""), TIMEOUT));
        write(1, 3, 3);
        var subscriber = subscribe(1);
        assertReceivesAll(subscriber);
        fleet.stage.setDelays(10);
        fleet.mute(1, 3);
        fleet.await(fleet.host(1).groups().stopReplica(1));
        fleet.stage.runFor(100);

        // The subscription gives up on the learner and reads the membership. The leader fails before it can answer.
        fleet.disk("h1", 1).duringNextUpdate(() -> {
            while (!fleet.host(1).leader(1).isKnown()) {
                fleet.stage.block("h1", 10);
            }
            fleet.mute(1, 2);
            fleet.stage.block("h1", 600);
            throw new IllegalStateException("expected by the test");
        });
        fleet.host(1).groups().startReplica(1, fleet.factory("h1", 1));
        fleet.until(() -> fleet.host(1).health().has(ProblemKind.QUARANTINED));
        fleet.stage.heal();
        fleet.stage.runFor(1_000);
        fleet.await(fleet.host(1).groups().resume(1));
        fleet.host(1).groups().startReplica(1, fleet.factory("h1", 1));

        write(1, 1, 3);
        assertReceivesAll(subscriber);
    }

    @Test
    void subscriptionBesideAQuarantinedReplicaReportsCompaction() {
        start(IN_MEMORY, 0);
        quarantineHost3();
        snapshot(1, 2);
        awaitError(subscribe(3), FlotillaException.LogCompacted.class);
    }

    @ParameterizedTest
    @EnumSource
    void pausedSubscriptionFollowsACompressedGroupToOtherHostsUntilItIsDestroyed(StateMachineKind kind) {
        start(kind, 8 << 20);
        fleet.start(5);
        fleet.await(fleet.host(1).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        var subscribers = List.of(subscribe(2, 1, 1), subscribe(4, 1, 1));
        var late = subscribe(4, 1, 1);
        writeWithSkippedEntries();
        executed.add(
                fleet.await(fleet.host(1).sessions().propose(1, new byte[Limits.MAX_SESSION_PAYLOAD_BYTES], TIMEOUT))
                        .index());
        fleet.await(fleet.host(1).reconfigure(1, Map.of("h5", MemberSpec.voter("")), TIMEOUT));
        fleet.stage.runFor(5_000);
        subscribers.forEach(each -> each.subscription().request(100));
        subscribers.forEach(this::assertReceivesAll);

        fleet.await(fleet.host(5).groups().destroy(1, TIMEOUT));
        late.subscription().request(100);
        subscribers.forEach(each -> awaitError(each, FlotillaException.GroupDestroyed.class));
        awaitError(late, FlotillaException.GroupDestroyed.class);
    }

    @ParameterizedTest
    @EnumSource
    void groupWithSubscribersCompactsAndSleepsAfterASnapshot(StateMachineKind kind) {
        start(kind, 0);
        List.of(2, 4).forEach(this::subscribe);
        write(1, 3, 3);
        snapshot(1, 2, 3);
        for (int host = 1; host <= 3; host++) {
            assertThat(fleet.host(host).info(1).firstIndex()).isGreaterThan(executed.get(2));
            assertThat(fleet.host(host).info().counters()).containsEntry("replicas_asleep", 1L);
        }
    }

    @Test
    void nextIndexWithoutAReplicaSurvivesTheLossOfTheLeader() {
        start(IN_MEMORY, 0);
        write(4, 1, 3);
        fleet.stage.setDelay("h4", "h1", 200);
        CompletableFuture<LogPosition> next = fleet.host(4).reads().endPosition(1, TIMEOUT);
        fleet.stage.runFor(300);
        assertThat(next).isNotDone();
        fleet.crash(1);
        assertThat(fleet.await(next).nextIndex()).isGreaterThan(executed.get(0));
    }
}
