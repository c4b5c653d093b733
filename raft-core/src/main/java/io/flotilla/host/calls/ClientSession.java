package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.codec.SessionEntry;
import io.flotilla.config.Limits;
import io.flotilla.request.Futures;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Request;
import io.flotilla.request.RoutedRequest;
import io.flotilla.request.SessionAttempt;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The client's side of a session: its window of sequence numbers. Thread safe. */
final class ClientSession implements Session {
    private static final byte DONE = 0;
    /**
     * The state of a prepared command that is not in flight. Its result stays cached, but the command does not stop the
     * window from advancing.
     */
    private static final byte REPEATABLE = 1;

    private static final byte IN_FLIGHT = 2;

    private static final int LATENCY_SAMPLES = 16;
    private static final long USE_PRECISION_NS = 100_000_000L;
    /** Leaves a command a minute to reach the log before the leader may close the session. */
    private static final long MAX_IDLE_NS = SessionEntry.MANAGED_IDLE_NS - 60_000_000_000L;

    private final RequestPort requests;
    private final long groupId;
    private final long id;
    private final long token;
    /** Guards {@link #states}, {@link #lowest}, {@link #next}, {@link #queue} and {@link #returning}. */
    private final Object lock = new Object();
    /**
     * A ring with the state of each sequence number in {@code [lowest, next)}. Its length is a power of two. It starts
     * small, because a host may have a session in every group.
     */
    private byte[] states = new byte[8];

    private long lowest = 1;
    private long next = 1;
    /** Serves the calls that wait for this session in a {@link SessionPool}; null while there are none. */
    private @Nullable Runnable queue;

    /** The proposals that have found the session expired, and are not back in their pool's queue yet. */
    private @Nullable Set<SessionProposal> returning;

    private final CommandOrder order;
    /** When the pool last used this session for a command. A race only leaves a slightly older time. */
    private long usedNs;

    private volatile boolean closed;
    /** The average time that commands from the queue have taken after their turn. A race only loses a sample. */
    private volatile long latencyNs;

    ClientSession(RequestPort requests, long groupId, long id, long token) {
        this.requests = requests;
        this.groupId = groupId;
        this.id = id;
        this.token = token;
        this.order = new CommandOrder(requests, this::serveQueue);
        this.usedNs = requests.nowNs();
    }

    @Override
    public long groupId() {
        return groupId;
    }

    @Override
    public CompletableFuture<ProposalResult> propose(byte[] payload, Duration timeout) {
        long timeoutNs = Request.timeoutNs(timeout);
        try {
            return send(new Command(requireEntry(payload, IN_FLIGHT), false), timeoutNs);
        } catch (FlotillaException e) {
            return requests.metrics().countRefusal(HostMetrics.Operation.PROPOSAL, e);
        }
    }

    @Override
    public SessionCommand prepare(byte[] payload) {
        byte[] entry = requireEntry(payload, REPEATABLE);
        return SessionCommand.fromBytes(ByteBuffer.allocate(Long.BYTES + entry.length)
                .putLong(groupId)
                .put(entry)
                .array());
    }

    static byte[] entryOf(SessionCommand command) {
        byte[] bytes = command.toBytes();
        return Arrays.copyOfRange(bytes, Long.BYTES, bytes.length);
    }

    @Override
    public CompletableFuture<ProposalResult> propose(SessionCommand command, Duration timeout) {
        long timeoutNs = Request.timeoutNs(timeout);
        byte[] entry = entryOf(command);
        if (command.groupId() != groupId || command.sessionId() != id || SessionEntry.token(entry, 0) != token) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                    command + " belongs to another session; repeat it with NodeHost.propose"));
        }
        setState(command.sequence(), IN_FLIGHT);
        return send(new Command(entry, true), timeoutNs);
    }

    @Override
    public CompletableFuture<@Nullable Void> close(Duration timeout) {
        closed = true;
        byte[] entry = SessionEntry.encode(SessionEntry.CLOSE, id, token, new byte[0]);
        return Futures.map(
                new SessionProposal(requests, groupId, entry, RetriedRequest.Effect.NONE_YET)
                        .start(Request.timeoutNs(timeout)),
                result -> null);
    }

    private byte[] requireEntry(byte[] payload, byte state) {
        byte[] entry = tryNewEntry(payload, state, true);
        if (entry == null) {
            throw new FlotillaException.Busy("session " + id + " of group " + groupId + " has reached its window of "
                    + Limits.SESSION_WINDOW + " proposals; wait for the oldest");
        }
        return entry;
    }

    private byte @Nullable [] tryNewEntry(byte[] payload, byte state, boolean isNext) {
        if (payload.length > requests.limits().maxSessionBytes()) {
            throw MessageLimits.tooBig(payload.length, requests.limits().maxSessionBytes());
        }
        requireOpen();
        byte[] entry = state == IN_FLIGHT && RequestPort.isLarge(payload.length)
                ? requests.copyLarge(groupId, payload.length, () -> encode(payload))
                : encode(payload);
        synchronized (lock) {
            requireOpen(); // no command may start in a session that was dropped meanwhile
            if ((!isNext && (queue != null || order.holdsCommands())) || !advanceWindow()) {
                return null;
            }
            if (next - lowest == states.length) {
                growRing();
            }
            states[slot(next)] = state;
            SessionEntry.putSequence(entry, next++, lowest);
        }
        return entry;
    }

    private void requireOpen() {
        if (closed) {
            throw new FlotillaException.SessionExpired(
                    Outcome.NOT_APPLIED,
                    "session " + id + " of group " + groupId + " is closed or was evicted; open a new one");
        }
    }

    /** Moves the start of the window past the commands that have ended. Returns whether another one fits. */
    private boolean advanceWindow() {
        if (next - lowest == Limits.SESSION_WINDOW && states[slot(lowest)] == REPEATABLE) {
            lowest++;
        }
        while (lowest < next && states[slot(lowest)] == DONE) {
            lowest++;
        }
        return next - lowest < Limits.SESSION_WINDOW;
    }

    /** Whether the window has room for another command, and no repetition has to go first. */
    boolean hasRoom() {
        synchronized (lock) {
            return !order.holdsCommands()
                    && (next - lowest < Limits.SESSION_WINDOW || states[slot(lowest)] != IN_FLIGHT);
        }
    }

    /** Reserves the window for the calls in a queue, and runs {@code serve} when one may fit. Null ends that. */
    void setQueue(@Nullable Runnable serve) {
        synchronized (lock) {
            queue = serve;
        }
    }

    private void addReturning(SessionProposal proposal) {
        synchronized (lock) {
            returning = returning == null ? new LinkedHashSet<>() : returning;
            returning.add(proposal);
        }
    }

    /** A proposal that has found the session expired is back in the queue, or has failed. */
    void onReturned(SessionProposal proposal) {
        synchronized (lock) {
            if (returning != null) {
                returning.remove(proposal);
            }
        }
        serveQueue();
    }

    private void serveQueue() {
        Runnable serve;
        synchronized (lock) {
            serve = queue;
        }
        if (serve != null) {
            serve.run();
        }
    }

    /** Whether a command may still move to the next session, and must not be passed there. */
    boolean hasUnreturned() {
        synchronized (lock) {
            return LongStream.range(lowest, next).anyMatch(sequence -> states[slot(sequence)] == IN_FLIGHT)
                    || (returning != null && !returning.stream().allMatch(SessionProposal::isCancelled));
        }
    }

    /**
     * Stops using a managed session that its leader may have closed. A command that had to be repeated in it could not
     * learn whether its first attempt was applied.
     */
    void dropIfIdle(long nowNs) {
        if (nowNs - usedNs >= MAX_IDLE_NS) {
            synchronized (lock) {
                if (!hasUnreturned()) {
                    closed = true;
                }
            }
        }
    }

    void onUsed(long nowNs) {
        if (nowNs - usedNs > USE_PRECISION_NS) { // rarely writes, because many threads read this object
            usedNs = nowNs;
        }
    }

    /** Whether new calls wait behind repetitions. */
    boolean holdsCommands() {
        return order.holdsCommands();
    }

    long latencyNs() {
        return latencyNs;
    }

    void addLatency(long sampleNs) {
        long before = latencyNs;
        latencyNs = before + (sampleNs - before) / LATENCY_SAMPLES;
    }

    private byte[] encode(byte[] payload) {
        return SessionEntry.encode(SessionEntry.COMMAND, id, token, payload);
    }

    long id() {
        return id;
    }

    /** Whether the session was closed here, or a proposal has found it expired. */
    boolean isClosed() {
        return closed;
    }

    /**
     * Gives a copy of the payload its sequence number. The caller must start the proposal. Throws as {@link #prepare}
     * does, except for a full window.
     *
     * @param isNext whether the call comes from the head of the queue
     * @return null if the call must wait, because the window is full or earlier calls wait
     */
    @Nullable
    SessionProposal tryNewProposal(byte[] payload, boolean isNext, boolean isOrdered) {
        byte[] entry = tryNewEntry(payload, IN_FLIGHT, isNext);
        return entry == null ? null : isOrdered ? new OrderedCommand(entry) : new Command(entry, false);
    }

    private CompletableFuture<ProposalResult> send(SessionProposal proposal, long timeoutNs) {
        requests.metrics().countWhenDone(HostMetrics.Operation.PROPOSAL, proposal);
        return proposal.start(timeoutNs);
    }

    private void setState(long sequence, byte state) {
        Runnable serve;
        synchronized (lock) {
            if (sequence >= lowest && sequence < next) {
                states[slot(sequence)] = state;
            }
            serve = sequence == lowest ? queue : null;
        }
        if (serve != null) {
            serve.run();
        }
    }

    /** Doubles the ring. With a copy in each half, every sequence number finds its state at its new position. */
    private void growRing() {
        int length = states.length;
        states = Arrays.copyOf(states, 2 * length);
        System.arraycopy(states, 0, states, length, length);
    }

    private int slot(long sequence) {
        return (int) (sequence & (states.length - 1));
    }

    /** A command that holds its sequence number until it ends. */
    private class Command extends SessionProposal {
        private final boolean prepared;

        /** A prepared command may have been proposed before, here or elsewhere. */
        Command(byte[] entry, boolean prepared) {
            super(
                    ClientSession.this.requests,
                    ClientSession.this.groupId,
                    entry,
                    prepared ? Effect.POSSIBLE : Effect.NONE_YET);
            this.prepared = prepared;
        }

        @Override
        final boolean isAwaited() {
            synchronized (lock) {
                return queue != null;
            }
        }

        @Override
        void beforeAnswer(@Nullable Throwable failure) {
            if (!prepared && failure instanceof FlotillaException.SessionExpired) {
                closed = true;
                addReturning(this);
            }
            setState(sequence(), prepared && failure != null ? REPEATABLE : DONE);
        }
    }

    /** A command that is sent and repeated in its turn; see {@link CommandOrder}. */
    private final class OrderedCommand extends Command {
        private final CommandOrder.Place place = new CommandOrder.Place(this);

        OrderedCommand(byte[] entry) {
            super(entry, false);
        }

        @Override
        void offer(RoutedRequest<ProposalResult> attempt) {
            order.send(place, (SessionAttempt) attempt);
        }

        @Override
        void pause(FlotillaException failure, long pauseNs) {
            if (!order.tryHold(place, failure, pauseNs)) {
                giveUp(passedError(failure));
            }
        }

        /** The command is not repeated, so the window need not wait for its answer. */
        @Override
        void onPassed() {
            setState(sequence(), DONE);
        }

        @Override
        boolean mayChangeSession() {
            return super.mayChangeSession() && !order.isPassed(place);
        }

        @Override
        @Nullable
        FlotillaException checkResult(@Nullable ProposalResult result) {
            return order.end(place, result, true)
                    ? null
                    : new FlotillaException.ResultUnavailable(
                            "the command was applied at index "
                                    + Objects.requireNonNull(result).index() + " of group " + groupId
                                    + ", but not in the order of its call, because messages were lost; do not propose it again");
        }

        @Override
        void beforeAnswer(@Nullable Throwable failure) {
            if (failure != null) {
                order.end(place, null, Futures.toFlotillaException(failure).outcome() == Outcome.APPLIED);
            }
            super.beforeAnswer(failure);
        }
    }
}
