package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.engine.HostNetwork;
import io.flotilla.host.calls.CallPacer;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.calls.UnfinishedCalls;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Paces the calls that append a membership entry. Additions have their own slots, because each can keep one while a
 * state is copied. The calls for a group start in their order, and none waits for another to end. Thread safe.
 */
final class PacedChanges {
    private final HostNetwork network;
    private final RequestIntake requests;
    private final CallPacer additions;
    private final CallPacer others;
    /** By group: completes when all its calls so far have started, or have ended before their turn. */
    private final Map<Long, CompletableFuture<?>> started = new ConcurrentHashMap<>();

    private final UnfinishedCalls unfinished = new UnfinishedCalls();

    PacedChanges(HostNetwork network, RequestIntake requests) {
        this.network = network;
        this.requests = requests;
        this.additions = new CallPacer(requests, "additions of members", CallPacer.GROUP_SLOT);
        this.others = new CallPacer(requests, "changes of groups", CallPacer.GROUP_SLOT);
    }

    /** Sets a feature of a group, or destroys it. {@code change} gets the rest of the timeout. */
    CompletableFuture<@Nullable Void> run(
            long groupId, Duration timeout, Function<Duration, CompletableFuture<@Nullable Void>> change) {
        return inOrder(others, groupId, timeout, () -> false, change);
    }

    /** Changes the members. A timeout names the requested hosts that are not connected, and why. */
    CompletableFuture<Membership> run(
            long groupId,
            MembershipEdit edit,
            Duration timeout,
            Function<Duration, CompletableFuture<Membership>> change) {
        CompletableFuture<Membership> call = inOrder(
                mayAddMember(groupId, edit) ? additions : others,
                groupId,
                timeout,
                () -> copiesState(groupId, edit),
                left -> unfinished.add(groupId, change.apply(left)));
        CompletableFuture<Membership> result = call.exceptionally(cause -> {
            FlotillaException failure = Futures.toFlotillaException(cause);
            String hosts = failure instanceof FlotillaException.DeadlineExceeded
                    ? UnconnectedHosts.describe(network, requestedHosts(edit))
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

    private <T extends @Nullable Object> CompletableFuture<T> inOrder(
            CallPacer pacer,
            long groupId,
            Duration timeout,
            BooleanSupplier copiesState,
            Function<Duration, CompletableFuture<T>> change) {
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<?> earlier;
        CompletableFuture<?> all;
        synchronized (started) {
            earlier = started.get(groupId);
            all = earlier == null ? own : CompletableFuture.allOf(earlier, own);
            started.put(groupId, all);
        }
        var unused = all.thenRun(() -> started.remove(groupId, all));
        try {
            CompletableFuture<T> call = pacer.runAfter(earlier, groupId, timeout, copiesState, left -> {
                try {
                    return change.apply(left);
                } finally {
                    own.complete(true);
                }
            });
            var unusedEnd = call.whenComplete((result, cause) -> own.complete(true));
            return call;
        } catch (RuntimeException e) {
            own.complete(true);
            throw e;
        }
    }

    /** Whether the change names a host that is not known to be a member, or that still has to catch up. */
    private boolean mayAddMember(long groupId, MembershipEdit edit) {
        // An earlier change may be about to remove an added host. The hosts of a whole membership mostly stay.
        boolean mayReturn =
                edit instanceof MembershipEdit.OneHost && (started.containsKey(groupId) || isChanging(groupId));
        Membership known = mayReturn ? null : requests.localMembership(groupId);
        if (known == null) {
            return !requestedHosts(edit).isEmpty();
        }
        Map<String, MemberSpec> target = edit.targetOf(known);
        return !requestedHosts(edit).stream()
                .allMatch(host -> known.members().values().stream()
                        .anyMatch(member -> member.hostId().equals(host) && hasCaughtUp(member, target.get(host))));
    }

    private static boolean hasCaughtUp(Member member, @Nullable MemberSpec wanted) {
        return member.role() == MemberRole.VOTER || (wanted != null && member.role() == wanted.role());
    }

    /**
     * Whether the change may copy a state at once. A learner that waits for its snapshot keeps its group awake, so
     * thousands of them would leave no time for the transfers.
     */
    private boolean copiesState(long groupId, MembershipEdit edit) {
        List<String> hosts = requestedHosts(edit);
        return !hosts.isEmpty()
                && !requests.isLeaderless(groupId)
                && UnconnectedHosts.describe(network, hosts).isEmpty();
    }

    private static List<String> requestedHosts(MembershipEdit edit) {
        if (edit instanceof MembershipEdit.Replace replace) {
            return List.copyOf(replace.target().keySet());
        }
        return edit instanceof MembershipEdit.OneHost one && one.spec() != null ? List.of(one.hostId()) : List.of();
    }
}
