package io.flotilla.host;

import io.flotilla.FlotillaException;
import io.flotilla.engine.Engine;
import io.flotilla.host.calls.CallPacer;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEdit;
import io.flotilla.request.Futures;
import io.flotilla.spi.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Paces the calls that append a membership entry. They share one queue, so the calls for a group keep their order.
 * Thread safe.
 */
final class PacedChanges {
    private final Engine engine;
    private final CallPacer pacer;

    PacedChanges(Engine engine, RequestIntake requests) {
        this.engine = engine;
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
        CompletableFuture<Membership> call = pacer.run(groupId, timeout, change);
        CompletableFuture<Membership> result = call.exceptionally(cause -> {
            FlotillaException failure = Futures.toFlotillaException(cause);
            String hosts = failure instanceof FlotillaException.DeadlineExceeded ? describeHosts(edit) : "";
            throw hosts.isEmpty()
                    ? failure
                    : new FlotillaException.DeadlineExceeded(failure.outcome(), failure.getMessage() + hosts);
        });
        return Futures.relay(result, CallPacer.cancelling(call));
    }

    private String describeHosts(MembershipEdit edit) {
        Map<String, Transport.ConnectionInfo> connections =
                engine.links().transport().connections();
        StringBuilder text = new StringBuilder();
        for (String host : requestedHosts(edit)) {
            Transport.ConnectionInfo connection = connections.get(host);
            if (!engine.incarnations().isOwn(host) && (connection == null || !connection.connected())) {
                text.append("; host " + host + " is not connected ("
                        + (connection == null ? "this host knows no address of it" : connection.lastProblem())
                        + "), so check its id and its address");
            }
        }
        return text.toString();
    }

    private static List<String> requestedHosts(MembershipEdit edit) {
        if (edit instanceof MembershipEdit.Replace replace) {
            return List.copyOf(replace.target().keySet());
        }
        return edit instanceof MembershipEdit.OneHost one && one.spec() != null ? List.of(one.hostId()) : List.of();
    }
}
