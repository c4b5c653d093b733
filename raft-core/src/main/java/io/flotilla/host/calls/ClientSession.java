package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.codec.RunResults;
import io.flotilla.config.Limits;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.request.Futures;
import io.flotilla.request.MessageLimits;
import io.flotilla.request.Request;
import io.flotilla.request.RoutedRequest;
import io.flotilla.request.SessionAttempt;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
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
    /** Guards the fields up to {@link #order}. It is the order's own lock, so that a call joins only the last place. */
    private final Object lock;
    /**
     * A ring with the state of each sequence number in {@code [lowest, next)}. Its length is a power of two. It starts
     * small, because a host may have a session in every group. The first command of a run holds the window for all.
     */
    private byte[] states = new byte[8];

    private long lowest = 1;
    private long next = 1;
    /** Serves the calls that wait for this session in a {@link SessionPool}; null while there are none. */
    private volatile @Nullable Runnable queue;

    /** The proposals that have found the session expired, and are not back in their pool's queue yet. */
    private @Nullable Set<SessionProposal> returning;

    /** The command that was offered last, if later calls may be able to join it. */
    private @Nullable Command joinable;

    private final CommandOrder order;
    /** When the pool last used this session for a command. A race only leaves a slightly older time. */
    private long usedNs;

    /** The {@link RunCommands#length} of the last run, which the next will probably need too. */
    private volatile int runLength;

    private volatile boolean closed;
    /** The average time that commands from the queue have taken after their turn. A race only loses a sample. */
    private volatile long latencyNs;

    ClientSession(RequestPort requests, long groupId, long id, long token) {
        this.requests = requests;
        this.groupId = groupId;
        this.id = id;
        this.token = token;
        this.order = new CommandOrder(requests, this::serveQueue);
        this.lock = order;
        this.usedNs = requests.nowNs();
    }

    @Override
    public long groupId() {
        return groupId;
    }

    @Override
    public CompletableFuture<ProposalResult> propose(byte[] payload, Duration timeout) {
        long timeoutNs = Request.timeoutNs(timeout);
        int offset = requests.headroom(payload.length);
        try {
            return send(new Command(requireEntry(payload, offset, IN_FLIGHT), offset, false), timeoutNs);
        } catch (FlotillaException e) {
            return requests.metrics().countRefusal(HostMetrics.Operation.PROPOSAL, e);
        }
    }

    @Override
    public SessionCommand prepare(byte[] payload) {
        byte[] entry = requireEntry(payload, 0, REPEATABLE);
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
        return send(new Command(entry, 0, true), timeoutNs);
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

    private byte[] requireEntry(byte[] payload, int offset, byte state) {
        byte[] entry = tryNewEntry(payload, offset, state, true);
        if (entry == null) {
            throw new FlotillaException.Busy("session " + id + " of group " + groupId + " has reached its window of "
                    + Limits.SESSION_WINDOW + " proposals; wait for the oldest");
        }
        return entry;
    }

    private byte @Nullable [] tryNewEntry(byte[] payload, int offset, byte state, boolean isNext) {
        if (payload.length > requests.limits().maxSessionBytes()) {
            throw MessageLimits.tooBig(payload.length, requests.limits().maxSessionBytes());
        }
        requireOpen();
        byte[] entry = state == IN_FLIGHT && RequestPort.isLarge(payload.length)
                ? requests.copyLarge(groupId, payload.length, () -> encode(payload, offset))
                : encode(payload, offset);
        synchronized (lock) {
            requireOpen(); // no command may start in a session that was dropped meanwhile
            if (!mayStart(isNext)) {
                return null;
            }
            SessionEntry.putSequence(entry, offset, takeSequence(state), lowest);
        }
        return entry;
    }

    private boolean mayStart(boolean isNext) {
        return (isNext || (queue == null && !order.holdsCommands())) && advanceWindow();
    }

    private long takeSequence(byte state) {
        if (next - lowest == states.length) {
            growRing();
        }
        states[slot(next)] = state;
        return next++;
    }

    /**
     * Adds a copy of a command to the session's last attempt, if the thread that routes it has not taken that yet.
     *
     * @param isNext as for {@link #tryNewProposal}
     */
    boolean tryJoin(ManagedProposal call, byte[] payload, boolean isNext) {
        if (joinable == null || payload.length > RunCommands.MAX_COMMAND_BYTES) {
            return false; // without the lock, because a race only costs a run
        }
        synchronized (lock) {
            if (joinable == null
                    || closed
                    || order.holdsCommands()
                    || !mayStart(isNext)
                    || !joinable.tryJoin(call, payload)) {
                return false;
            }
            takeSequence(DONE);
            return true;
        }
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
        Runnable serve = queue;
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

    /** Whether new calls wait behind earlier ones. */
    boolean hasQueue() {
        return queue != null;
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

    private byte[] encode(byte[] payload, int offset) {
        return SessionEntry.encode(SessionEntry.COMMAND, id, token, payload, offset);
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
    SessionProposal tryNewProposal(ManagedProposal call, byte[] payload, boolean isNext) {
        int offset = requests.headroom(payload.length);
        byte[] entry = tryNewEntry(payload, offset, IN_FLIGHT, isNext);
        if (entry == null) {
            return null;
        }
        Command command = newCommand(entry, offset, call);
        command.call = payload.length <= RunCommands.MAX_COMMAND_BYTES ? call : null;
        return command;
    }

    private Command newCommand(byte[] entry, int offset, ManagedProposal call) {
        return call.isOrdered() ? new OrderedCommand(entry, offset) : new Command(entry, offset, false);
    }

    private CompletableFuture<ProposalResult> send(SessionProposal proposal, long timeoutNs) {
        requests.metrics().countWhenDone(HostMetrics.Operation.PROPOSAL, proposal);
        return proposal.start(timeoutNs);
    }

    private void setState(long sequence, byte state) {
        Runnable serve = putState(sequence, state);
        if (serve != null) {
            serve.run();
        }
    }

    /** Returns what serves the queue, if the window may have moved. */
    private @Nullable Runnable putState(long sequence, byte state) {
        synchronized (lock) {
            if (sequence >= lowest && sequence < next) {
                states[slot(sequence)] = state;
            }
            if (joinable != null && joinable.sequence() == sequence) {
                joinable = null;
            }
            return sequence == lowest ? queue : null;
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

    /**
     * A command that holds its sequence number until it ends. If later calls join its first attempt, it only holds the
     * window and the place for that run, and never ends itself.
     */
    private class Command extends SessionProposal implements JoinedCalls.Head {
        private final boolean prepared;

        // These two are guarded by the session's lock.
        /** The call, if others may join it. */
        @Nullable
        ManagedProposal call;

        private @Nullable SessionAttempt firstAttempt;

        /** A prepared command may have been proposed before, here or elsewhere. */
        Command(byte[] entry, int offset, boolean prepared) {
            super(
                    ClientSession.this.requests,
                    ClientSession.this.groupId,
                    entry,
                    offset,
                    prepared ? Effect.POSSIBLE : Effect.NONE_YET);
            this.prepared = prepared;
        }

        @Override
        final void offer(RoutedRequest<ProposalResult> request) {
            SessionAttempt attempt = (SessionAttempt) request;
            FlotillaException refusal;
            synchronized (lock) {
                refusal = tryOffer(attempt);
                boolean mayBeJoined = refusal == null && call != null && !wasRepeated();
                firstAttempt = mayBeJoined ? attempt : null;
                joinable = mayBeJoined ? this : null;
            }
            if (refusal != null) {
                attempt.reject(refusal);
            }
        }

        @Nullable
        FlotillaException tryOffer(SessionAttempt attempt) {
            return requests.tryOffer(attempt);
        }

        final boolean tryJoin(ManagedProposal later, byte[] payload) {
            SessionAttempt attempt = Objects.requireNonNull(firstAttempt);
            ManagedProposal first = Objects.requireNonNull(call);
            synchronized (attempt) {
                if (attempt.isSealed() || sequence() + attempt.count() != next || !first.canBeJoinedBy(later)) {
                    return false;
                }
                JoinedCalls run = (JoinedCalls) attempt.run();
                if (run == null) {
                    run = new JoinedCalls(attempt, RunCommands.startingWith(attempt.payload(), runLength), this, first);
                }
                return run.tryAdd(later, payload);
            }
        }

        @Override
        public final void onSealed(int length) {
            runLength = length;
        }

        @Override
        public final long attemptTimeoutNs(long timeoutNs) {
            return Math.min(timeoutNs, firstAttemptNs(timeoutNs));
        }

        @Override
        public final ClientSession session() {
            return ClientSession.this;
        }

        @Override
        public final @Nullable Runnable tryAdvance(RunResults results, boolean isLast) {
            synchronized (lock) {
                Runnable resume = tryAdvanceOrder(results, isLast);
                if (resume == null || !isLast) {
                    return resume;
                }
                Runnable serve = putState(sequence(), DONE);
                return serve == null
                        ? resume
                        : () -> {
                            resume.run();
                            serve.run();
                        };
            }
        }

        /** See {@link CommandOrder#tryAdvance}. */
        @Nullable
        Runnable tryAdvanceOrder(RunResults results, boolean isLast) {
            return () -> {};
        }

        @Override
        public final List<SessionAttempt> split(List<ManagedProposal> calls, List<byte[]> entries, long startNs) {
            List<Command> commands = new ArrayList<>(calls.size());
            List<SessionAttempt> attempts = new ArrayList<>(calls.size());
            for (int i = 0; i < calls.size(); i++) {
                commands.add(newCommand(entries.get(i), 0, calls.get(i)));
                attempts.add(calls.get(i).continueAlone(ClientSession.this, commands.getLast(), startNs));
            }
            synchronized (lock) {
                // A queue is served when the first of these commands ends.
                putState(sequence(), DONE);
                byte state = splitOrder(commands, attempts) ? IN_FLIGHT : DONE;
                commands.forEach(command -> putState(command.sequence(), state));
                advanceWindow();
            }
            return attempts;
        }

        /** Gives the commands this run's place. Returns whether they must hold the window. */
        boolean splitOrder(List<Command> commands, List<SessionAttempt> attempts) {
            return true;
        }

        @Override
        final boolean isAwaited() {
            return hasQueue();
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

        OrderedCommand(byte[] entry, int offset) {
            super(entry, offset, false);
        }

        @Override
        @Nullable
        FlotillaException tryOffer(SessionAttempt attempt) {
            return order.trySend(place, attempt);
        }

        @Override
        @Nullable
        Runnable tryAdvanceOrder(RunResults results, boolean isLast) {
            return order.tryAdvance(place, results, isLast);
        }

        @Override
        boolean splitOrder(List<Command> commands, List<SessionAttempt> attempts) {
            order.split(
                    place,
                    commands.stream().map(each -> ((OrderedCommand) each).place).toList(),
                    attempts);
            return !order.isPassed(place);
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
