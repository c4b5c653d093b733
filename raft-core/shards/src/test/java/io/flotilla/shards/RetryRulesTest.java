package io.flotilla.shards;

import static io.flotilla.Outcome.NOT_APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.Routing;
import io.flotilla.engine.routing.RoutingErrors;
import io.flotilla.host.calls.RetryRules;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.request.Proposal;
import io.flotilla.shards.format.Failures;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Each type of error against each rule for retries. Only this module sees all the rules. */
class RetryRulesTest {
    private static final Proposal PROPOSAL = new Proposal(1, EntryKind.COMMAND, new byte[0], 1, Routing.FORWARD, 0);

    private static final List<Predicate<FlotillaException>> RULES = List.of(
            // 1. A host queues a request again. NotLeader arises only for a request that must stay on its host.
            failure -> RoutingErrors.lacksLeader(PROPOSAL, failure),
            // 2. A server waits for a leader for a client. After any other error, the client asks another server.
            RetryRules::isLeaderless,
            // 3. A read, a session command or nextIndex is repeated.
            RetryRules::isTransient,
            // 4. A session command that may have been applied is repeated.
            RetryRules::isTransientAfterUnknown,
            // 5. A client sends a call to another server. A timeout has used up that call's time.
            RetryRules::isAboutServer,
            // 6. A client's lookup or subscription, or a call of the registry, goes on.
            failure -> !RetryRules.isPermanent(failure),
            // 7. The shards route a call again, maybe to another group. Stopped means that their caller is closed.
            Failures::isUnanswered);

    /** @param retries an x for each of the rules that retries the failure */
    private record Row(String retries, FlotillaException failure) {}

    private static final List<Row> TABLE = List.of(
            new Row("x x x x x x x", new FlotillaException.NoLeader(1)),
            new Row("- x x x x x x", new FlotillaException.NotLeader(new LeaderInfo(1, 1, "h1", 1))),
            new Row("x x x x x x x", new FlotillaException.LeadershipLost(NOT_APPLIED, "")),
            new Row("- x x x - x x", new FlotillaException.DeadlineExceeded(NOT_APPLIED, "")),
            new Row("- - x x x x x", new FlotillaException.Unavailable(NOT_APPLIED, "", null)),
            new Row("- - x x x x -", new FlotillaException.Stopped(NOT_APPLIED, "")),
            new Row("- - - x x x x", new FlotillaException.UnknownGroup(1)),
            new Row("- - - x - x -", new FlotillaException.Busy("")),
            new Row("- - - - - x x", new FlotillaException.SessionExpired(NOT_APPLIED, "")),
            new Row("- - - - - - x", new FlotillaException.GroupDestroyed(NOT_APPLIED, 1)),
            new Row("- - - - - x -", new FlotillaException.ConfigChanged(1, 2)),
            new Row("- - - - - x -", new FlotillaException.MembershipChanged(NOT_APPLIED, "")),
            new Row("- - - - - x -", new FlotillaException.ResultUnavailable("")),
            new Row("- - - - - x -", new FlotillaException.LogCompacted(1, 1, 2)),
            new Row("- - - - - x -", new FlotillaException.WitnessReplica(1)),
            new Row("- - - - - x -", new FlotillaException.LookupFailed(new IllegalStateException())),
            new Row("- - - - - x -", new FlotillaException.SnapshotFailed("", null)),
            new Row("- - - - - x -", new FlotillaException.BadSnapshot("", null)),
            new Row("- - - - - x -", new FlotillaException.BadDirectory("", null)),
            new Row("- - - - - x -", new FlotillaException.WouldDeadlock("")),
            new Row("- - - - - x -", new FlotillaException.CallFailed("")),
            new Row("- - - - - x -", new FlotillaException.Rejected("no")),
            new Row("- - - - - - -", new FlotillaException.InvalidRequest("")),
            new Row("- - - - - - -", new FlotillaException.PayloadTooBig("")),
            new Row("- - - - - - -", new FlotillaException.PermissionDenied("")),
            new Row("- - - - - - -", new FlotillaException.Unsupported("")));

    @Test
    void eachRuleRetriesTheListedErrors() {
        for (Row row : TABLE) {
            assertThat(RULES.stream()
                            .map(rule -> rule.test(row.failure) ? "x" : "-")
                            .collect(Collectors.joining(" ")))
                    .as(row.failure.getClass().getSimpleName())
                    .isEqualTo(row.retries);
        }
    }

    @Test
    void tableHasEveryTypeOfError() {
        assertThat(TABLE)
                .<Class<?>>map(row -> row.failure.getClass())
                .containsExactlyInAnyOrder(FlotillaException.class.getPermittedSubclasses());
    }
}
