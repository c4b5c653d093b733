package io.flotilla.host.client;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.host.calls.RequestPort;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.HostCallRequest;
import io.flotilla.request.Measurements;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Proposal;
import io.flotilla.request.RequestMemory;
import io.flotilla.request.RoutedRequest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Checks requests against a client's limits, and queues them for its event loop. Thread safe. */
final class ClientIntake implements RequestPort {
    private static final int CALLS_PER_TURN = 1_024;

    final ClientRouter router;

    private final ClientContext client;
    private final MessageLimits limits;
    private final RequestMemory memory;
    /** Bounded by the memory permits. */
    private final Queue<RemoteCall> submitted = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final Runnable drain = this::drain;
    /** The pauses that have not ended. Guarded by itself. */
    private final Set<CallerFuture<@Nullable Void>> delays = new LinkedHashSet<>();
    /** Creates the error of a closed client; null while it is open. */
    private volatile @Nullable Function<Outcome, FlotillaException> closed;

    ClientIntake(ClientContext client, LongConsumer onDestroyed) {
        this.client = client;
        this.limits = new MessageLimits(client.config.maxMessageBytes(), client.config.maxBytesInMemory());
        this.memory = new RequestMemory(client.config.maxBytesInMemory(), client::nowNs);
        this.router = new ClientRouter(client, memory, onDestroyed);
    }

    @Override
    public @Nullable FlotillaException tryOffer(RoutedRequest<?> request) {
        boolean forHost = request instanceof HostCallRequest;
        return tryOffer(
                new RemoteCall(request, forHost ? RemoteCall.Kind.HOST : RemoteCall.Kind.GROUP, request.groupId()));
    }

    void offer(RemoteCall call) {
        FlotillaException refusal = tryOffer(call);
        if (refusal != null) {
            call.request.reject(refusal);
        }
    }

    private @Nullable FlotillaException tryOffer(RemoteCall call) {
        RoutedRequest<?> request = call.request;
        FlotillaException refusal = refusal(request.timeoutNs());
        if (refusal == null
                && request instanceof Proposal proposal
                && proposal.commandLength() > limits.maxSessionBytes()) {
            refusal = MessageLimits.tooBig(proposal.commandLength(), limits.maxSessionBytes());
        }
        // A long poll would make its group look stalled.
        MemoryLimit limit = call.kind == RemoteCall.Kind.GROUP ? limitOf(call.groupId) : memory.hostCalls();
        if (refusal == null && !request.acquirePermit(limit)) {
            refusal = busyError(call.groupId, request.weight());
        }
        if (refusal != null) {
            return refusal;
        }
        submitted.add(call);
        if (closed != null) {
            return submitted.remove(call) ? refusal(1) : null; // otherwise the closing thread has failed it
        }
        if (!scheduled.get() && !scheduled.getAndSet(true)) {
            client.loop.execute(drain);
        }
        return null;
    }

    @Override
    public void delay(long groupId, long delayNs, CallerFuture.Observer<@Nullable Void> then) {
        CallerFuture<@Nullable Void> delay = new CallerFuture<>();
        delay.observe(then);
        synchronized (delays) {
            delays.add(delay);
        }
        if (closed != null) {
            failSubmitted();
            return;
        }
        client.loop.execute(() -> client.loop.schedule((delayNs + 999_999) / 1_000_000, () -> {
            synchronized (delays) {
                delays.remove(delay);
            }
            router.calls.runCallback(() -> delay.complete(null));
        }));
    }

    /** Refuses later requests, and fails those that the loop has not taken. The first cause stays. */
    void close(Function<Outcome, FlotillaException> cause) {
        synchronized (delays) {
            closed = closed == null ? cause : closed;
        }
        failSubmitted();
    }

    @Override
    public @Nullable FlotillaException refusal(long timeoutNs) {
        Function<Outcome, FlotillaException> cause = closed;
        if (cause != null) {
            return cause.apply(Outcome.NOT_APPLIED);
        }
        return timeoutNs > 0
                ? null
                : new FlotillaException.DeadlineExceeded(
                        Outcome.NOT_APPLIED, "the timeout has already passed; it must be positive");
    }

    @Override
    public boolean canRoute(long groupId) {
        return closed == null;
    }

    @Override
    public MemoryLimit limitOf(long groupId) {
        return memory.remoteGroup(groupId);
    }

    @Override
    public MemoryLimit waitingCalls() {
        return memory.waitingCalls();
    }

    @Override
    public int maxPacedCalls() {
        return InternalLimits.PRODUCTION.pacedRounds();
    }

    @Override
    public FlotillaException busyError(long groupId, long bytes) {
        return new FlotillaException.Busy("the requests in flight have reached this client's memory limit of "
                + client.config.maxBytesInMemory() + " bytes, or their group's share of it;"
                + " back off, or raise maxBytesInMemory");
    }

    @Override
    public String timeoutRemedy(long groupId) {
        String outage = router.outage();
        return outage.isEmpty() ? "check that it has a leader and a quorum" : outage;
    }

    @Override
    public long attemptTimeoutNs() {
        return 2 * client.responseTimeoutNs();
    }

    @Override
    public void runCallback(Runnable task) {
        router.calls.runCallback(task);
    }

    @Override
    public int headroom(int commandLength) {
        return 0; // a client builds no block
    }

    @Override
    public MessageLimits limits() {
        return limits;
    }

    @Override
    public Measurements metrics() {
        return Measurements.OFF;
    }

    @Override
    public long nowNs() {
        return client.nowNs();
    }

    private void drain() {
        scheduled.set(false);
        long nowNs = client.nowNs();
        for (int i = 0; i < CALLS_PER_TURN && closed == null; i++) {
            RemoteCall call = submitted.poll();
            if (call == null) {
                return;
            }
            router.submit(call, nowNs);
        }
        if (closed == null && !scheduled.getAndSet(true)) {
            client.loop.execute(drain);
        }
    }

    private void failSubmitted() {
        FlotillaException cause = Objects.requireNonNull(refusal(1));
        for (RemoteCall call = submitted.poll(); call != null; call = submitted.poll()) {
            call.request.reject(cause);
        }
        List<CallerFuture<@Nullable Void>> pending;
        synchronized (delays) {
            pending = List.copyOf(delays);
            delays.clear();
        }
        pending.forEach(delay -> delay.completeExceptionally(cause));
    }
}
