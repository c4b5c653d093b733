package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.Outcome;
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

    private long nextIndex;
    private int nextBytes;
    /** The incarnation of the group; 0 until a replica has answered. */
    private long groupUid;

    private int failures;
    private boolean cancelled;

    RemoteCommands(
            ClientIntake requests,
            TaskLoop loop,
            LogFetch from,
            Consumer<List<LogEntry>> onCommands,
            Consumer<FlotillaException> onError) {
        this.requests = requests;
        this.loop = loop;
        this.groupId = from.groupId();
        this.nextIndex = from.fromIndex();
        this.onCommands = onCommands;
        this.onError = onError;
    }

    @Override
    public void fetch() {
        if (cancelled) {
            return;
        }
        int waitMs = (int) Math.min(LogFetch.MAX_WAIT_MS, ATTEMPTS_PER_POLL * requests.attemptTimeoutNs() / 1_000_000);
        LogFetch fetch = new LogFetch(groupId, nextIndex, waitMs, Math.max(1, nextBytes));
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
        if (batch.compacted()) {
            onError.accept(new FlotillaException.LogCompacted(groupId, nextIndex, batch.nextIndex()));
        } else if (groupUid != 0 && batch.groupUid() != 0 && batch.groupUid() != groupUid) {
            onError.accept(new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED, "another group has the id " + groupId + " now; subscribe again", null));
        } else {
            groupUid = groupUid != 0 ? groupUid : batch.groupUid();
            nextIndex = batch.nextIndex();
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
                || (cause instanceof FlotillaException.UnknownGroup && groupUid == 0)
                || !requests.canRoute(groupId)) {
            onError.accept(cause);
        } else {
            loop.schedule(50L << Math.min(failures++, MAX_DOUBLINGS), this::fetch);
        }
    }
}
