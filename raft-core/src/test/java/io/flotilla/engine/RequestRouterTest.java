package io.flotilla.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.codec.GroupCall;
import io.flotilla.codec.HostResponse;
import io.flotilla.engine.routing.ForwardedFailure;
import io.flotilla.engine.routing.RequestRouter;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.request.GroupCallRequest;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalLimit;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.testkit.CapturedTransport;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Forwarded requests on one step worker: each ends once, and gives back its memory permit. */
class RequestRouterTest {
    private static final int WORKER = 3;
    private static final long TIMEOUT_NS = 100;

    private final MemoryBudget memory = new MemoryBudget(1 << 20);
    private final WorkerParts parts = new WorkerParts(WORKER, StillWorker.context(new CapturedTransport()));
    private final RequestRouter router = parts.router;
    private final Proposal proposal = new Proposal(1, EntryKind.COMMAND, new byte[1], TIMEOUT_NS, Routing.FORWARD, 0);
    private final long requestId;

    RequestRouterTest() throws Exception {
        assertThat(proposal.acquirePermit(new ProposalLimit(1 << 20, memory))).isTrue();
        parts.context.links().onHandshake("h2");
        requestId = forward(proposal);
    }

    /** Returns the request id, which the transport reports because it sends nothing. */
    private long forward(Request request) {
        request.start(parts.timers.nowNs());
        router.forward(request, "h2", 7);
        parts.outbound.flush();
        long id = parts.outbound.unsentRequestIds().getLong(0);
        parts.outbound.clearDropped();
        return id;
    }

    private void respond(long id, String fromHost, long value) {
        router.onResponse(new HostResponse.ProposeOk(id, 5, 1, value, null), fromHost);
    }

    private void pollAfter(long elapsedNs) {
        parts.timers.beginIteration(parts.timers.nowNs() + elapsedNs);
        router.poll();
    }

    private void assertFailed(CompletableFuture<?> request, Class<?> type, Outcome outcome) {
        assertThat(request).isCompletedExceptionally();
        Throwable cause = request.handle((value, failure) -> failure).join();
        assertThat(cause).isInstanceOfSatisfying(FlotillaException.class, failure -> {
            assertThat(failure).isInstanceOf(type);
            assertThat(failure.outcome()).isEqualTo(outcome);
        });
    }

    private void assertNothingHeld() {
        assertThat(router.isEmpty()).isTrue();
        assertThat(memory.reservedBytes()).isZero();
    }

    @Test
    void responseCountsOnlyFromTheHostThatWasAsked() {
        respond(requestId, "h3", 7);
        assertThat(proposal).isNotDone();
        assertThat(memory.reservedBytes()).isPositive();
        respond(requestId, "h2", 8);
        respond(requestId, "h2", 9);
        assertThat(proposal).isCompletedWithValue(new ProposalResult(5, 1, 8, null));
        assertNothingHeld();
    }

    @Test
    void responseToAnotherRequestIsIgnored() {
        respond(requestId + (1 << 8), "h2", 7);
        respond(requestId - (1 << 8), "h2", 7);
        assertThat(proposal).isNotDone();
        assertThat(router.isEmpty()).isFalse();
    }

    @Test
    void requestIdsNameTheirWorker() {
        long next = forward(new TransferRequest(1, 2, TIMEOUT_NS, false));
        assertThat(next).isPositive().isNotEqualTo(requestId);
        assertThat(RequestRouter.workerOf(requestId)).isEqualTo(WORKER);
        assertThat(RequestRouter.workerOf(next)).isEqualTo(WORKER);
    }

    @Test
    void deadlineEndsTheRequest() {
        pollAfter(TIMEOUT_NS - 1);
        assertThat(proposal).isNotDone();
        pollAfter(1);
        assertFailed(proposal, FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        assertNothingHeld();
    }

    @Test
    void brokenConnectionLeavesTheOutcomeUnknown() {
        router.onResponsesLost("h3");
        assertThat(proposal).isNotDone();
        router.onResponsesLost("h2");
        assertFailed(proposal, FlotillaException.LeadershipLost.class, Outcome.UNKNOWN);
        assertNothingHeld();
    }

    @Test
    void refusedRequestWaitsForALeaderUntilItsDeadline() {
        router.onResponse(ForwardedFailure.toResponse(requestId, new FlotillaException.NoLeader(1)), "h2");
        pollAfter(TIMEOUT_NS - 1);
        assertThat(proposal).isNotDone();
        pollAfter(1);
        assertFailed(proposal, FlotillaException.NoLeader.class, Outcome.NOT_APPLIED);
        assertNothingHeld();
    }

    @Test
    void malformedResultFailsTheCall() {
        var call = new GroupCallRequest<>(1, new GroupCall.ReadMembership(), TIMEOUT_NS, Routing.FORWARD);
        router.onResponse(new HostResponse.ProposeOk(forward(call), 5, 1, 0, new byte[] {99}), "h2");
        assertFailed(call, FlotillaException.Unavailable.class, Outcome.UNKNOWN);
    }

    @Test
    void closeFailsTheRequest() {
        router.close(new FlotillaException.Stopped(Outcome.UNKNOWN, "closed"));
        assertFailed(proposal, FlotillaException.Stopped.class, Outcome.UNKNOWN);
        assertNothingHeld();
    }
}
