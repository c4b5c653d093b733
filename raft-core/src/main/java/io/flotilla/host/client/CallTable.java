package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.RunCodec;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.host.calls.HostService;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.request.HostCallRequest;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.Run;
import io.flotilla.request.SessionAttempt;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The calls that have not ended. Watches their deadlines, and ends each once. */
final class CallTable {
    /** Deadlines are checked at most this often, because each check visits all calls. */
    private static final long MIN_CHECK_MS = 10;

    private final ClientContext client;
    private final Consumer<RemoteCall> onExpired;
    private final Set<RemoteCall> calls = new LinkedHashSet<>();
    private TaskLoop.@Nullable Timer check;
    private long nextId;

    /** @param onExpired must end the call */
    CallTable(ClientContext client, Consumer<RemoteCall> onExpired) {
        this.client = client;
        this.onExpired = onExpired;
    }

    boolean contains(RemoteCall call) {
        return calls.contains(call);
    }

    List<RemoteCall> all() {
        return List.copyOf(calls);
    }

    /** Starts the timeout of a call. */
    void add(RemoteCall call, long nowNs) {
        nextId += RunCommands.MAX_COUNT; // the parts of a run take the ids in between
        call.id = nextId;
        call.request.start(nowNs);
        watch(call, nowNs);
    }

    private void watch(RemoteCall call, long nowNs) {
        call.deadlineNs = call.request.deadlineNs();
        calls.add(call);
        if (check == null || call.deadlineNs + MIN_CHECK_MS * 1_000_000 - check.deadlineNs() < 0) {
            scheduleCheck(call.deadlineNs - nowNs);
        }
    }

    /** Makes a call of the client itself. One of the callbacks runs later, on the loop. */
    <Q, R> void ask(
            ServerConnection server,
            HostService<Q, R> service,
            Q question,
            Consumer<R> onAnswer,
            Consumer<FlotillaException> onFailure) {
        byte[] bytes = service.requests().encoder().apply(question);
        HostCallRequest request = new HostCallRequest("", service.name(), bytes, 2 * client.responseTimeoutNs());
        client.loop.whenComplete(
                request.thenApply(answer -> service.responses().apply(question).decode(service.name(), answer)),
                onAnswer,
                onFailure);
        RemoteCall call = new RemoteCall(request, RemoteCall.Kind.INTERNAL, 0);
        add(call, client.nowNs());
        server.add(call);
    }

    void succeed(RemoteCall call, HostResponse.ProposeOk response) {
        onProgress(call);
        end(call, () -> call.answer(response));
    }

    /** Passes on some results of a run. */
    void succeed(RemoteCall call, Run run, HostResponse.RunOk response) {
        onProgress(call);
        Executor deliver = task -> {
            removeIfDone(call); // first, because a callback may need the memory
            runCallback(task);
        };
        Executor helpers = client.config.completionExecutor() == null ? null : this::runCallback;
        run.onResults(RunCodec.position(response.requestId()), response.results(), deliver, helpers);
        removeIfDone(call);
    }

    private static void onProgress(RemoteCall call) {
        MemoryLimit limit = call.request.permit();
        if (limit != null) {
            limit.onProgress();
        }
    }

    /** Makes a command of a run a call of its own, on the same connection. Returns null if it has ended. */
    @Nullable
    RemoteCall takePart(RemoteCall whole, Run run, int position) {
        SessionAttempt attempt = run.takePart(position);
        RemoteCall part = attempt == null ? null : whole.part(attempt, position);
        if (part != null) {
            watch(part, client.nowNs());
            Objects.requireNonNull(whole.connection).addPart(part);
            Route route = Objects.requireNonNull(whole.route);
            route.sentBytes += part.weight();
            RemoteCall last = route.lastCommand;
            route.lastCommand = last != null && last.id >= whole.id && last.id <= part.id ? part : last;
        }
        removeIfDone(whole);
        return part;
    }

    private void removeIfDone(RemoteCall whole) {
        if (whole.request.isDone()) {
            tryRemove(whole);
        }
    }

    void fail(RemoteCall call, FlotillaException cause) {
        Run run = call.request.run();
        if (run != null) {
            List<SessionAttempt> parts = run.takeParts();
            tryRemove(call);
            parts.forEach(SessionAttempt::releasePermit);
            parts.forEach(part -> part.onFailed(cause));
            parts.forEach(part -> runCallback(() -> part.completeExceptionally(cause)));
            return;
        }
        if (call.request instanceof SessionAttempt attempt) {
            attempt.onFailed(cause);
        }
        end(call, () -> call.request.completeExceptionally(cause));
    }

    /** Takes a call from its connection, or from the queue of its route. */
    void detach(RemoteCall call) {
        Route route = call.route;
        if (call.connection != null) {
            call.connection.remove(call);
            if (route != null) {
                route.sentBytes -= call.weight();
                route.lastCommand = call.equals(route.lastCommand) ? null : route.lastCommand;
            }
        } else if (route != null) {
            route.waiting.remove(call.id);
        }
    }

    /** Runs what may call a caller's code, on the completion executor if there is one. */
    void runCallback(Runnable completion) {
        Executor executor = client.config.completionExecutor();
        if (executor != null) {
            try {
                executor.execute(completion);
                return;
            } catch (RuntimeException e) {
                // a rejected task runs on the loop, so that no future is left incomplete
            }
        }
        completion.run();
    }

    private boolean tryRemove(RemoteCall call) {
        boolean isRemoved = calls.remove(call);
        if (isRemoved) {
            detach(call);
            call.request.releasePermit();
        }
        return isRemoved;
    }

    private void end(RemoteCall call, Runnable completion) {
        if (!tryRemove(call)) {
            return;
        }
        if (call.kind == RemoteCall.Kind.INTERNAL) {
            completion.run();
        } else {
            runCallback(completion);
        }
    }

    private void scheduleCheck(long delayNs) {
        client.loop.cancel(check);
        check = client.loop.schedule(Math.max(MIN_CHECK_MS, delayNs / 1_000_000 + 1), this::expire);
    }

    private void expire() {
        check = null;
        long nowNs = client.nowNs();
        long soonestNs = Long.MAX_VALUE;
        List<RemoteCall> expired = new ArrayList<>();
        for (RemoteCall call : calls) {
            if (call.deadlineNs - nowNs <= 0) {
                expired.add(call);
            } else {
                soonestNs = Math.min(soonestNs, call.deadlineNs - nowNs);
            }
        }
        if (soonestNs != Long.MAX_VALUE) {
            scheduleCheck(soonestNs);
        }
        expired.forEach(onExpired);
    }
}
