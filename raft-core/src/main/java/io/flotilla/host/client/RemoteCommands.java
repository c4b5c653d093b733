package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.codec.LogFetch;
import io.flotilla.engine.flow.Timings;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.host.calls.ClientServices;
import io.flotilla.host.calls.RetryRules;
import io.flotilla.host.subscription.CommandSource;
import io.flotilla.request.HostCallRequest;
import java.util.List;
import java.util.function.Consumer;

/** The position of a client's subscription. It polls the server that has the route of its group. */
final class RemoteCommands implements CommandSource {
    /** A server's search for a replica ends with the fetch, so the fetch must outlast members that do not answer. */
    private static final int ATTEMPTS_PER_POLL = 5;

    private static final int MAX_DOUBLINGS = 5;

    private final ClientIntake requests;
    private final TaskLoop loop;
    private final long groupId;
    private final Consumer<List<LogEntry>> onCommands;
    private final Consumer<FlotillaException> onError;

    private LogPosition position;
    private int nextBytes;
    /** Whether a replica has answered. */
    private boolean found;

    private int failures;
    private boolean cancelled;

    RemoteCommands(
            ClientIntake requests,
            TaskLoop loop,
            long groupId,
            LogPosition from,
            Consumer<List<LogEntry>> onCommands,
            Consumer<FlotillaException> onError) {
        this.requests = requests;
        this.loop = loop;
        this.groupId = groupId;
        this.position = from;
        this.onCommands = onCommands;
        this.onError = onError;
    }

    @Override
    public void fetch() {
        if (cancelled) {
            return;
        }
        int waitMs = (int) Math.min(LogFetch.MAX_WAIT_MS, ATTEMPTS_PER_POLL * requests.attemptTimeoutNs() / 1_000_000);
        LogFetch fetch = new LogFetch(groupId, position, waitMs, Math.max(1, nextBytes));
        long timeoutNs = waitMs * 1_000_000L + requests.attemptTimeoutNs();
        HostCallRequest request = new HostCallRequest("", ClientServices.FETCH.name(), fetch.encode(), timeoutNs);
        request.setSpareNs(Timings.transferAllowanceNs(LogFetch.LARGE_BYTES) * 10);
        RemoteCall poll = new RemoteCall(request, RemoteCall.Kind.LONG_POLL, groupId);
        loop.whenComplete(request.thenApply(fetch::decodeBatch), batch -> onBatch(poll, batch), this::onFailure);
        requests.offer(poll);
    }

    @Override
    public void cancel() {
        cancelled = true;
    }

    private void onBatch(RemoteCall poll, LogFetch.Batch batch) {
        failures = 0;
        // A server that knows no leader is of use only while it has commands.
        if (batch.commands().isEmpty() || !batch.leaderHost().isEmpty()) {
            requests.router.routes.onLeaderNamed(poll, batch.leaderHost());
        }
        FlotillaException gap = batch.error(groupId, position);
        if (gap != null) {
            onError.accept(gap);
        } else {
            found |= batch.groupUid() != 0;
            position = batch.next();
            nextBytes = batch.nextBytes();
            if (batch.commands().isEmpty()) {
                fetch();
            } else {
                onCommands.accept(batch.commands());
            }
        }
    }

    private void onFailure(FlotillaException cause) {
        if (RetryRules.isPermanent(cause)
                || (cause instanceof FlotillaException.UnknownGroup && !found)
                || !requests.canRoute(groupId)) {
            onError.accept(cause);
        } else {
            loop.schedule(50L << Math.min(failures++, MAX_DOUBLINGS), this::fetch);
        }
    }
}
