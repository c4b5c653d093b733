package io.flotilla.request;

import io.flotilla.ProposalResult;
import io.flotilla.codec.HostRequest.ProposeRun;
import io.flotilla.codec.HostResponse.RunOk;
import io.flotilla.codec.RunCodec;
import io.flotilla.codec.RunResults;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A run that this host serves for a peer or a client. Thread safe. */
public final class ServedRun extends Run {
    /** Gets the outcome of each command once, on any thread. It must not block. */
    public interface Replies {
        void onResults(RunOk ok);

        void onResult(long requestId, ProposalResult result);

        void onFailure(long requestId, Throwable cause);

        /** Called once, just before the last outcome. */
        void onEnding();
    }

    private final long runId;
    private final Replies replies;
    private final AtomicInteger unanswered;

    private ServedRun(SessionAttempt attempt, ProposeRun request, Replies replies) {
        super(attempt, request.commands());
        this.runId = request.requestId();
        this.replies = replies;
        this.unanswered = new AtomicInteger(count());
    }

    /** Makes the new attempt of the request's first command stand for the whole run. */
    public static Run attach(SessionAttempt attempt, ProposeRun request, Replies replies) {
        ServedRun run = new ServedRun(attempt, request, replies);
        attempt.markForRemoteCaller();
        attempt.setRun(run);
        return run;
    }

    @Override
    protected List<SessionAttempt> newParts(int firstPosition, List<byte[]> entries) {
        List<SessionAttempt> parts = new ArrayList<>(entries.size());
        for (byte[] entry : entries) {
            long requestId = RunCodec.commandId(runId, firstPosition + parts.size());
            SessionAttempt part = attempt.copyFor(entry);
            part.observe((result, cause) -> {
                countAnswers(1);
                if (result != null) {
                    replies.onResult(requestId, result);
                } else if (cause != null) {
                    part.onFailed(Futures.toFlotillaException(cause)); // also for a refusal before it was routed
                    replies.onFailure(requestId, cause);
                }
            });
            parts.add(part);
        }
        return parts;
    }

    @Override
    protected Runnable tryAccept(int position, RunResults results, @Nullable Executor helpers) {
        return () -> {
            for (int from = 0; from < results.count(); ) {
                int to = from;
                while (to < results.count() && isSmall(results.data(to))) {
                    to++;
                }
                long requestId = RunCodec.commandId(runId, position + from);
                countAnswers(Math.max(1, to - from));
                if (to > from) {
                    replies.onResults(new RunOk(requestId, results.slice(from, to)));
                } else {
                    replies.onResult(requestId, results.get(to++));
                }
                from = to;
            }
        };
    }

    private static boolean isSmall(byte @Nullable [] data) {
        return data == null || data.length <= RunCodec.MAX_DATA_BYTES;
    }

    private void countAnswers(int count) {
        if (unanswered.addAndGet(-count) == 0) {
            replies.onEnding();
        }
    }
}
