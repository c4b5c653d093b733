package io.flotilla.engine.routing;

import static io.flotilla.engine.routing.RequestTable.State.FORWARDED;

import io.flotilla.codec.HostResponse;
import io.flotilla.codec.RunCodec;
import io.flotilla.engine.routing.RequestTable.Entry;
import io.flotilla.engine.runtime.CallbackExecutor;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.Run;
import io.flotilla.request.SessionAttempt;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Matches the responses for single commands with the runs in which those were forwarded. Owned by the step worker. */
record ForwardedRuns(RequestTable table, CallbackExecutor userCode) {
    /**
     * Passes on the results of a {@link HostResponse.RunOk}. For any other response, its command leaves the run.
     *
     * @return the new entry of that command; null if nothing remains to be done
     */
    @Nullable
    Entry onResponse(HostResponse response, String fromHost) {
        long runId = RunCodec.runId(response.requestId());
        Entry whole = table.first(FORWARDED, runId);
        if (whole == null || !whole.host().equals(fromHost) || !(whole.request() instanceof SessionAttempt attempt)) {
            return null;
        }
        Run run = attempt.run();
        if (run == null) {
            return null;
        }
        int position = RunCodec.position(response.requestId());
        Entry entry = null;
        if (response instanceof HostResponse.RunOk ok) {
            MemoryLimit limit = attempt.permit();
            if (limit != null) {
                limit.onProgress();
            }
            Executor deliver = task -> {
                removeIfDone(runId, attempt); // first, because a callback may need the memory
                userCode.deliver(attempt, task);
            };
            run.onResults(position, ok.results(), deliver, userCode::tryRunBeside);
        } else {
            SessionAttempt part = run.takePart(position);
            if (part != null) {
                entry = new Entry(part, fromHost, null);
                table.add(FORWARDED, response.requestId(), entry);
            }
        }
        removeIfDone(runId, attempt);
        return entry;
    }

    private void removeIfDone(long runId, SessionAttempt attempt) {
        if (attempt.isDone()) {
            table.take(FORWARDED, runId);
            attempt.releasePermit();
        }
    }
}
