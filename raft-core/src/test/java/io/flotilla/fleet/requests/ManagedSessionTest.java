package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.ManagedSessions;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.GroupFeatures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ManagedSessionTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
    private final ManagedSessions sessions = fleet.host(4).sessions();

    private List<CompletableFuture<ProposalResult>> propose(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> sessions.propose(1, COMMAND, TIMEOUT))
                .toList();
    }

    private void evictAll() {
        IntStream.range(0, Limits.MAX_SESSIONS)
                .mapToObj(i -> fleet.host(1).openSession(1, TIMEOUT))
                .toList()
                .forEach(fleet::await);
    }

    @Test
    void destroyedGroupLeavesNoSessionOnItsHosts() {
        ManagedSessions onMember = fleet.host(2).sessions();
        fleet.await(onMember.open(1, TIMEOUT));
        fleet.await(onMember.prepare(1, COMMAND, TIMEOUT));

        fleet.await(fleet.host(1).groups().destroy(1, TIMEOUT));
        fleet.stage.runFor(1_000);

        // With a cached session, both calls would succeed at once.
        fleet.assertFails(onMember.open(1, TIMEOUT), FlotillaException.GroupDestroyed.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                onMember.prepare(1, COMMAND, TIMEOUT), FlotillaException.GroupDestroyed.class, Outcome.NOT_APPLIED);
    }

    @Test
    void callersShareOneSession() {
        propose(300).forEach(fleet::await);
        assertThat(fleet.host(1).reads().log(1, 1, 1 << 20).stream()
                        .map(LogEntry::sessionId)
                        .filter(id -> id != 0)
                        .distinct())
                .hasSize(1);
        assertThat(fleet.host(1).info(1).membership().features().supports(GroupFeatures.TIME))
                .isFalse();
    }

    @Test
    void burstWaitsForTheWindowInOrder() {
        List<CompletableFuture<ProposalResult>> results = new ArrayList<>(propose(3 * Limits.SESSION_WINDOW));
        fleet.await(results.get(0));
        results.addAll(propose(Limits.SESSION_WINDOW));

        assertThat(results.stream().map(result -> fleet.await(result).value())).isSorted();
        assertThat(fleet.count(2)).isEqualTo(4L * Limits.SESSION_WINDOW);
    }

    @Test
    void callsBehindAFullWindowEndAtTheirOwnDeadlines() {
        fleet.await(sessions.open(1, TIMEOUT));
        fleet.mute(1, 4);
        List<CompletableFuture<ProposalResult>> sent = propose(Limits.SESSION_WINDOW);
        CompletableFuture<ProposalResult> patient = sessions.propose(1, COMMAND, TIMEOUT);
        CompletableFuture<ProposalResult> hasty = sessions.propose(1, COMMAND, SHORT);
        CompletableFuture<ProposalResult> routable = sessions.propose(1, COMMAND, TIMEOUT, SHORT);
        sessions.propose(1, COMMAND, TIMEOUT).cancel(false);

        fleet.stage.runFor(SHORT.toMillis() + 50);

        assertThat(List.of(hasty, routable)).allMatch(CompletableFuture::isDone);
        fleet.assertFails(hasty, FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        assertThat(fleet.failure(routable)).hasMessageContaining("behind 1024 earlier ones");
        fleet.stage.heal();
        sent.forEach(fleet::await);
        fleet.await(patient);
        assertThat(fleet.count(2)).isEqualTo(Limits.SESSION_WINDOW + 1L);
    }

    @Test
    void leaderTimeoutDoesNotEndAWaitWhileTheWindowMoves() {
        fleet.await(sessions.open(1, TIMEOUT));
        long startMs = fleet.stage.nowMs();
        Duration leaderTimeout = Duration.ofMillis(5);

        IntStream.range(0, 20 * Limits.SESSION_WINDOW)
                .mapToObj(i -> sessions.propose(1, COMMAND, TIMEOUT, leaderTimeout))
                .toList()
                .forEach(fleet::await);

        assertThat(fleet.stage.nowMs() - startMs).isGreaterThan(2 * leaderTimeout.toMillis());
    }

    @Test
    void callsBehindAFullWindowMoveToTheNextSession() {
        fleet.await(sessions.open(1, TIMEOUT));
        evictAll();

        propose(2 * Limits.SESSION_WINDOW).forEach(fleet::await);

        assertThat(fleet.count(2)).isEqualTo(2L * Limits.SESSION_WINDOW);
    }

    @Test
    void callsBehindAFullWindowAreBoundedAndEndWithTheHost() {
        fleet.await(sessions.open(1, TIMEOUT));
        fleet.mute(1, 4);
        propose(Limits.SESSION_WINDOW);
        byte[] large = new byte[Limits.MAX_SESSION_PAYLOAD_BYTES];
        List<CompletableFuture<ProposalResult>> results = IntStream.range(0, 300)
                .mapToObj(i -> sessions.propose(1, large, TIMEOUT))
                .toList();

        assertThat(fleet.failure(results.get(299)))
                .isInstanceOf(FlotillaException.Busy.class)
                .hasMessageContaining("memory limit");
        fleet.host(4).close();
        fleet.assertFails(results.get(0), FlotillaException.Stopped.class, Outcome.NOT_APPLIED);
    }

    @Test
    void proposalsWhoseAnswersAreLostRunOnce() {
        fleet.await(sessions.open(1, TIMEOUT));
        fleet.stage.setLoss("h1", "h4", 100);
        List<CompletableFuture<ProposalResult>> results = propose(200);
        fleet.stage.runFor(100);
        fleet.crash(1);
        assertThat(results.stream().map(result -> fleet.await(result).value())).doesNotHaveDuplicates();
        assertThat(fleet.count(2)).isEqualTo(200L);
    }

    @Test
    void evictedSessionIsReplaced() {
        fleet.await(sessions.open(1, TIMEOUT));
        evictAll();
        propose(20).forEach(fleet::await);
        assertThat(fleet.count(2)).isEqualTo(20L);
    }

    @Test
    void evictionAfterALostAnswerIsUnknown() {
        fleet.await(sessions.open(1, TIMEOUT));
        fleet.stage.setLoss("h1", "h4", 100);
        CompletableFuture<ProposalResult> result = sessions.propose(1, COMMAND, TIMEOUT);
        fleet.stage.runFor(100);
        evictAll();
        fleet.stage.heal();
        fleet.assertFails(result, FlotillaException.SessionExpired.class, Outcome.UNKNOWN);
        assertThat(fleet.count(2)).isEqualTo(1L);
    }

    @Test
    void eachCallerWaitsForTheOpeningUntilItsOwnDeadline() {
        fleet.crash(2);
        fleet.crash(3);
        CompletableFuture<ProposalResult> first = sessions.propose(1, COMMAND, SHORT);
        CompletableFuture<ProposalResult> second = sessions.propose(1, COMMAND, TIMEOUT);
        CompletableFuture<ProposalResult> cancelled = sessions.propose(1, COMMAND, TIMEOUT);
        fleet.stage.runFor(SHORT.toMillis() + 50);
        assertThat(first).isDone();
        fleet.assertFails(first, FlotillaException.DeadlineExceeded.class, Outcome.NOT_APPLIED);
        cancelled.cancel(false);

        fleet.stage.runFor(3_000);
        fleet.start(2);
        fleet.await(second);
        assertThat(fleet.count(2)).isEqualTo(1L);
    }

    @Test
    void waitingPayloadsAreBounded() {
        fleet.crash(2);
        fleet.crash(3);
        byte[] large = new byte[Limits.MAX_PAYLOAD_BYTES];
        CompletableFuture<ProposalResult> refused = IntStream.range(0, 300)
                .mapToObj(i -> fleet.host(1).sessions().propose(1, large, TIMEOUT))
                .filter(CompletableFuture::isDone)
                .findFirst()
                .orElseThrow();
        fleet.assertFails(refused, FlotillaException.Busy.class, Outcome.NOT_APPLIED);
    }

    @Test
    void preparedCommandOutlivesOtherProposalsAndItsHost() {
        SessionCommand command = fleet.await(sessions.prepare(1, COMMAND, TIMEOUT));
        fleet.await(fleet.host(4).propose(command, TIMEOUT));
        for (int i = 0; i < 2; i++) {
            propose(1_000).forEach(fleet::await);
        }
        fleet.crash(4);
        assertThat(fleet.await(fleet.host(2).propose(command, TIMEOUT)).value()).isEqualTo(1);
    }

    @Test
    void expiredPreparedCommandRenewsTheSession() {
        SessionCommand command = fleet.await(sessions.prepare(1, COMMAND, TIMEOUT));
        evictAll();
        fleet.assertFails(
                fleet.host(4).propose(command, TIMEOUT), FlotillaException.SessionExpired.class, Outcome.UNKNOWN);
        SessionCommand next = fleet.await(sessions.prepare(1, COMMAND, TIMEOUT));
        assertThat(fleet.await(fleet.host(4).propose(next, TIMEOUT)).value()).isEqualTo(1);
    }

    @Test
    void badRequestsAreNotApplied() {
        fleet.assertFails(
                sessions.propose(9, COMMAND, TIMEOUT), FlotillaException.UnknownGroup.class, Outcome.NOT_APPLIED);
        fleet.assertFails(
                sessions.propose(1, new byte[1 << 20], TIMEOUT),
                FlotillaException.PayloadTooBig.class,
                Outcome.NOT_APPLIED);
        fleet.mute(1, 4);
        CompletableFuture<ProposalResult> waiting = sessions.propose(1, COMMAND, TIMEOUT);
        fleet.host(4).close();
        fleet.assertFails(waiting, FlotillaException.Stopped.class, Outcome.NOT_APPLIED);
    }
}
