package io.flotilla.engine.routing;

import static io.flotilla.engine.routing.RequestTable.State.FORWARDED;
import static io.flotilla.engine.routing.RequestTable.State.WAITING_FOR_CREDIT;

import io.flotilla.codec.HostRequest;
import io.flotilla.codec.RequestCodec;
import io.flotilla.codec.RunCodec;
import io.flotilla.engine.flow.PeerSender;
import io.flotilla.engine.flow.Priority;
import io.flotilla.engine.flow.Waiter;
import io.flotilla.engine.identity.Peers;
import io.flotilla.engine.routing.RequestTable.Entry;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.engine.worker.Inbox;
import io.flotilla.engine.worker.Outbound;
import io.flotilla.engine.worker.Timers;
import io.flotilla.engine.worker.WorkerEvent;
import io.flotilla.request.Request;
import io.flotilla.request.Run;
import io.flotilla.request.SessionAttempt;
import java.util.List;
import java.util.function.Consumer;

/**
 * Sends the forwarded requests that fit in one frame, within the credit of their links. Owned by the step worker.
 *
 * @param onLinkFull ends a request that has got no credit in time
 */
record RequestSender(
        RequestTable table,
        Peers peers,
        Inbox inbox,
        Outbound outbound,
        Timers timers,
        LargeRequests large,
        CallbackExecutor userCode,
        Consumer<Request> onLinkFull) {
    /** Sends a request now, or once its link has credit. */
    void send(Entry entry, long requestId, long groupUid) {
        Request request = entry.request();
        Run run = request.future().run();
        if (run == null && request.future().isWithdrawn()) {
            userCode.fail(request, RoutingErrors.withdrawn());
            return;
        }
        HostRequest message = Forwarding.message(request, requestId, groupUid, timers.nowNs());
        if (message instanceof HostRequest.CallHost && peers.isOwn(entry.host())) {
            table.add(FORWARDED, requestId, entry);
            inbox.post(new WorkerEvent.OwnCall(message, entry.host()));
            return;
        }
        PeerSender sender = outbound.sender(entry.host());
        int bytes = RequestCodec.length(message);
        if (!Forwarding.needsCredit(request) || sender.tryAcquire(Priority.FRESH, bytes)) {
            if (run != null && (request.future().isWithdrawn() || !run.tryDepart())) {
                sendParts(run, entry.host(), requestId, groupUid);
                return;
            }
            table.add(FORWARDED, requestId, entry);
            outbound.send(entry.host(), message);
            if (Forwarding.hasAllowance(request)) {
                large.watch(requestId);
            }
        } else {
            table.add(WAITING_FOR_CREDIT, requestId, entry);
            long untilNs = outbound.links().timings().sendDeadlineNs(request.deadlineNs(), timers.nowNs());
            sender.await(
                    Priority.FRESH,
                    request.groupId(),
                    bytes,
                    Waiter.of(
                            () -> table.first(WAITING_FOR_CREDIT, requestId) != null && timers.nowNs() - untilNs < 0,
                            () -> send(table.take(WAITING_FOR_CREDIT, requestId).get(0), requestId, groupUid),
                            () -> table.take(WAITING_FOR_CREDIT, requestId)
                                    .forEach(late -> onLinkFull.accept(late.request()))));
        }
    }

    /** Uses the credit of their run, because later commands would pass parts that waited for their own. */
    private void sendParts(Run run, String toHost, long runId, long groupUid) {
        List<SessionAttempt> parts = run.takeParts();
        for (int i = 0; i < parts.size(); i++) {
            SessionAttempt part = parts.get(i);
            long requestId = RunCodec.commandId(runId, i);
            if (part.isWithdrawn()) {
                userCode.fail(part, RoutingErrors.withdrawn());
            } else {
                table.add(FORWARDED, requestId, new Entry(part, toHost, null));
                outbound.send(toHost, Forwarding.message(part, requestId, groupUid, timers.nowNs()));
            }
        }
    }
}
