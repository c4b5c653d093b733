package io.flotilla.host.gateway;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.ProposalResult;
import io.flotilla.codec.HostResponse;
import io.flotilla.host.calls.RequestPort;
import io.flotilla.request.Futures;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.ServedRun;

/** Turns the outcomes of a client's commands into responses, and counts those of a run. Thread safe. */
record ProposalReplies(RequestPort requests, ClientRequests.Reply reply) implements ServedRun.Replies {
    /** @throws FlotillaException if the result is too large */
    static HostResponse.ProposeOk response(MessageLimits limits, long requestId, ProposalResult result) {
        byte[] data = result.data();
        FlotillaException refusal = data == null ? null : limits.resultRefusal(result.index(), data.length);
        if (refusal != null) {
            throw refusal;
        }
        return new HostResponse.ProposeOk(requestId, result.index(), result.term(), result.value(), data);
    }

    @Override
    public void onResults(HostResponse.RunOk ok) {
        for (int i = 0; i < ok.results().count(); i++) {
            requests.metrics().count(HostMetrics.Operation.PROPOSAL, null);
        }
        reply.succeedPart(ok);
    }

    @Override
    public void onResult(long requestId, ProposalResult result) {
        requests.metrics().count(HostMetrics.Operation.PROPOSAL, null);
        try {
            reply.succeedPart(response(requests.limits(), requestId, result));
        } catch (FlotillaException e) {
            reply.failPart(requestId, e);
        }
    }

    @Override
    public void onFailure(long requestId, Throwable cause) {
        requests.metrics().count(HostMetrics.Operation.PROPOSAL, cause);
        reply.failPart(requestId, Futures.toFlotillaException(cause));
    }

    @Override
    public void onEnding() {
        reply.end();
    }
}
