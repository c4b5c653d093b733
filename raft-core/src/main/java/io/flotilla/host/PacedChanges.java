package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.engine.Engine;
import io.flotilla.host.calls.CallPacer;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.calls.UnfinishedCalls;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEdit;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Paces the calls that append a membership entry. They share one queue, so the calls for a group keep their order.
 * Thread safe.
 */
final class PacedChanges {
    private final Engine engine;
    private final RequestIntake requests;
    private final CallPacer pacer;
    private final UnfinishedCalls unfinished = new UnfinishedCalls();

    PacedChanges(Engine engine, RequestIntake requests) {
        this.engine = engine;
        this.requests = requests;
        this.pacer = new CallPacer(requests, "changes of groups", CallPacer.GROUP_SLOT);
    }

    /** Sets a feature of a group, or destroys it. {@code change} gets the rest of the timeout. */
    CompletableFuture<@Nullable Void> run(
            long groupId, Duration timeout, Function<Duration, CompletableFuture<@Nullable Void>> change) {
        return pacer.run(groupId, timeout, change);
    }

    /** Changes the members. A timeout names the requested hosts that are not connected, and why. */
    CompletableFuture<Membership> run(
            long groupId,
            MembershipEdit edit,
            Duration timeout,
            Function<Duration, CompletableFuture<Membership>> change) {
        CompletableFuture<Membership> call = pacer.runCopying(
                groupId,
                timeout,
                () -> copiesState(groupId, edit),
                left -> unfinished.add(groupId, change.apply(left)));
        CompletableFuture<Membership> result = call.exceptionally(cause -> {
            FlotillaException failure = Futures.toFlotillaException(cause);
            String hosts = failure instanceof FlotillaException.DeadlineExceeded
                    ? UnconnectedHosts.describe(engine, requestedHosts(edit))
                    : "";
            throw hosts.isEmpty()
                    ? failure
                    : new FlotillaException.DeadlineExceeded(failure.outcome(), failure.getMessage() + hosts);
        });
        return Futures.relay(result, CallPacer.cancelling(call));
    }

    /** Whether a change of that group's members has started here, and has not ended. */
    boolean isChanging(long groupId) {
        return unfinished.contains(groupId);
    }

    /**
     * Whether the change may copy a state at once. A learner that waits for its snapshot keeps its group awake, so
     * thousands of them would leave no time for the transfers.
     */
    private boolean copiesState(long groupId, MembershipEdit edit) {
        List<String> hosts = requestedHosts(edit);
        return !hosts.isEmpty()
                && !requests.isLeaderless(groupId)
                && UnconnectedHosts.describe(engine, hosts).isEmpty();
    }

    private static List<String> requestedHosts(MembershipEdit edit) {
        if (edit instanceof MembershipEdit.Replace replace) {
            return List.copyOf(replace.target().keySet());
        }
        return edit instanceof MembershipEdit.OneHost one && one.spec() != null ? List.of(one.hostId()) : List.of();
    }
}
