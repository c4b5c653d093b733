package io.flotilla;

import io.flotilla.client.ManagedSessions;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.host.names.CallerNames;
import io.flotilla.host.names.CallerNames.Sender;
import io.flotilla.host.names.NameRules;
import io.flotilla.request.CancellingFuture;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A typed view of one group, with commands {@code C}, queries {@code Q} and results {@code R}. It works on any host,
 * and on a {@link ClusterClient}. Only {@link #proposeInTerm}, {@link #readAtIndex} and {@link #staleRead} need a host
 * with a replica; on a client they fail with {@link FlotillaException.InvalidRequest}. Immutable, thread safe and cheap
 * to create.
 *
 * <pre>{@code
 * GroupClient<Transfer, Integer, Statement> book = GroupClient.of(host, groupId, codec);
 * long index = await(book.propose(transfer, timeout)).index();
 * Statement statement = await(book.readAtIndex(index, account, timeout));
 * }</pre>
 *
 * <p>The state machine, of any kind, receives queries as {@code byte[]}. It returns encoded results from {@code lookup}
 * and in {@link io.flotilla.statemachine.Result#data}; null is decoded as an empty array. {@link TypedStateMachine}
 * does these conversions for in-memory state.
 *
 * <p>Futures behave as those of {@link NodeHost}, and fail with the same exceptions. Encoding runs on the calling
 * thread, and decoding runs as a callback. A codec failure is reported as follows:
 *
 * <ul>
 *   <li>encoding: {@link FlotillaException.InvalidRequest}, and nothing is sent;
 *   <li>decoding a command's result: {@link FlotillaException.ResultUnavailable}, with {@link Outcome#APPLIED};
 *   <li>decoding a query's result: {@link FlotillaException.LookupFailed}.
 * </ul>
 */
public final class GroupClient<C, Q, R> {
    private static final byte[] NO_PAYLOAD = {};
    private static final Duration LOOKUP_TIMEOUT = Duration.ofMinutes(1);

    private final GroupCaller host;
    /** 0 if this client has a name. */
    private final long groupId;

    private final @Nullable String name;
    private final GroupCodec<C, Q, R> codec;

    /**
     * An applied command.
     *
     * @param index its log index, for {@link GroupClient#readAtIndex}
     * @param term the term of its log entry, for {@link GroupClient#positionAfter}
     * @param result the state machine's result
     */
    public record Applied<R>(long index, long term, R result) {}

    /**
     * A command that the group has executed, from {@link GroupClient#subscribe}.
     *
     * @param index its log index
     * @param command the decoded command
     * @param nextPosition the position from which a subscription continues after this command
     */
    public record Executed<C>(long index, C command, LogPosition nextPosition) {}

    private GroupClient(GroupCaller host, long groupId, @Nullable String name, GroupCodec<C, Q, R> codec) {
        this.host = Objects.requireNonNull(host, "host");
        this.groupId = groupId;
        this.name = name;
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /** Returns a client of a group, without checking that the group exists. The caller still owns {@code host}. */
    public static <C, Q, R> GroupClient<C, Q, R> of(NodeHost host, long groupId, GroupCodec<C, Q, R> codec) {
        return new GroupClient<>(host, groupId, null, codec);
    }

    /** As {@link #of(NodeHost, long, GroupCodec)}, for a host or a {@link ClusterClient}. */
    public static <C, Q, R> GroupClient<C, Q, R> of(GroupCaller caller, long groupId, GroupCodec<C, Q, R> codec) {
        return new GroupClient<>(caller, groupId, null, codec);
    }

    /**
     * Returns a client of whichever group has a name, without checking that there is one. Its commands and reads follow
     * the name as those of {@link NamedGroups} do. A session, a prepared command and a subscription stay with the group
     * that the name had at their start. Those of any group but the name's present one fail with {@link
     * FlotillaException.SessionExpired}.
     *
     * <p>An index or a term belongs to one group. So {@link #groupId}, {@link #proposeInTerm}, {@link #readAtIndex},
     * {@link #staleRead}, {@link #prepare} and {@link #positionAfter} fail with {@link
     * FlotillaException.InvalidRequest}; use a client of the id from {@link NamedGroups#idOf} for them.
     *
     * @throws FlotillaException.InvalidRequest if the name is invalid
     */
    public static <C, Q, R> GroupClient<C, Q, R> of(GroupCaller caller, String name, GroupCodec<C, Q, R> codec) {
        NameRules.requireName(name);
        return new GroupClient<>(caller, 0, name, codec);
    }

    /**
     * Returns the group of this client.
     *
     * @throws FlotillaException.InvalidRequest if this client has a name
     */
    public long groupId() {
        if (name != null) {
            throw new FlotillaException.InvalidRequest("this call needs one group, but " + describeGroup()
                    + " can change; use a client of the id from NamedGroups.idOf");
        }
        return groupId;
    }

    /**
     * Proposes a command, to be applied at most once and in the order of the calls, and retries it until the timeout;
     * see {@link GroupCaller#propose(long, byte[], Duration)}.
     */
    public CompletableFuture<Applied<R>> propose(C command, Duration timeout) {
        return sendCommand(command, timeout, host::propose);
    }

    /** Makes a raw proposal, without a session; see {@link GroupCaller#propose(long, byte[], Duration, Routing)}. */
    public CompletableFuture<Applied<R>> propose(C command, Duration timeout, Routing routing) {
        return sendCommand(command, timeout, (id, bytes, left) -> host.propose(id, bytes, left, routing));
    }

    /**
     * Proposes a command only if the local replica is the leader of {@code term}; see {@link NodeHost#proposeInTerm}.
     */
    public CompletableFuture<Applied<R>> proposeInTerm(long term, C command, Duration timeout) {
        return call(
                () -> local("proposeInTerm").proposeInTerm(groupId(), term, encode(codec.commands(), command), timeout),
                this::decodeApplied);
    }

    /** Proposes a command with retries, but without an order; see {@link ManagedSessions#propose}. */
    public CompletableFuture<Applied<R>> proposeExactlyOnce(C command, Duration timeout) {
        return sendCommand(command, timeout, host.sessions()::propose);
    }

    /**
     * Prepares a command for {@link #submit}, in a session that the host manages; see {@link ManagedSessions#prepare}.
     */
    public CompletableFuture<SessionCommand> prepareExactlyOnce(C command, Duration timeout) {
        return call(
                () -> send(encode(codec.commands(), command), false, timeout, host.sessions()::prepare),
                Function.identity());
    }

    /** Opens a session for the methods below; see {@link NodeHost#openSession}. The caller closes it. */
    public CompletableFuture<Session> openSession(Duration timeout) {
        return send(NO_PAYLOAD, false, timeout, (id, _, left) -> host.openSession(id, left));
    }

    /**
     * Proposes a command with retries, to be applied at most once; see {@link Session#propose(byte[], Duration)}.
     *
     * @return fails with {@link FlotillaException.InvalidRequest} if the session belongs to another group
     */
    public CompletableFuture<Applied<R>> propose(Session session, C command, Duration timeout) {
        return sendCommand(
                command,
                timeout,
                onlyTo(session.groupId(), Outcome.NOT_APPLIED, (_, bytes, left) -> session.propose(bytes, left)));
    }

    /**
     * Prepares a command for {@link #submit} without proposing it; see {@link Session#prepare}.
     *
     * @throws FlotillaException.InvalidRequest if the codec fails, or the session belongs to another group
     */
    public SessionCommand prepare(Session session, C command) {
        requireGroup(session.groupId(), groupId());
        return session.prepare(encode(codec.commands(), command));
    }

    /**
     * Proposes or repeats a command that was prepared on any host. It is applied at most once; see
     * {@link NodeHost#propose(SessionCommand, Duration)}.
     *
     * @return fails with {@link FlotillaException.InvalidRequest} if the command belongs to another group
     */
    public CompletableFuture<Applied<R>> submit(SessionCommand command, Duration timeout) {
        Sender<ProposalResult> sender =
                onlyTo(command.groupId(), Outcome.UNKNOWN, (_, _, left) -> host.propose(command, left));
        return call(() -> send(NO_PAYLOAD, true, timeout, sender), this::decodeApplied);
    }

    /** Performs a linearizable read; see {@link NodeHost#read}. */
    public CompletableFuture<R> read(Q query, Duration timeout) {
        // A host may read without a copy of the query.
        return host instanceof NodeHost local
                ? sendQuery(query, timeout, local::read)
                : sendQuery(query, timeout, host::query);
    }

    /** Reads under the leader's lease if it has one; see {@link Reads#withLease}. */
    public CompletableFuture<R> readWithLease(Q query, Duration timeout) {
        return host instanceof NodeHost local
                ? sendQuery(query, timeout, local.reads()::withLease)
                : sendQuery(query, timeout, host::queryWithLease);
    }

    /** Reads the local replica once it has applied {@code index}; see {@link Reads#atIndex}. */
    public CompletableFuture<R> readAtIndex(long index, Q query, Duration timeout) {
        return call(
                () -> local("readAtIndex").reads().atIndex(groupId(), index, encode(codec.queries(), query), timeout),
                this::decodeAnswer);
    }

    /** Reads the local replica on the calling thread, and throws any failure; see {@link NodeHost#staleRead}. */
    public R staleRead(Q query) {
        return decodeAnswer(local("staleRead").staleRead(groupId(), encode(codec.queries(), query)));
    }

    /**
     * Returns a publisher of the executed commands from a position; see {@link Reads#subscribe}. A command that
     * cannot be decoded ends the subscription with {@link FlotillaException.InvalidRequest}, which names its index.
     */
    public Flow.Publisher<Executed<C>> subscribe(LogPosition from) {
        Flow.Publisher<LogEntry> entries = name == null ? host.subscribe(groupId, from) : subscribeByName(name, from);
        return subscriber -> entries.subscribe(new DecodingSubscriber(subscriber));
    }

    private Flow.Publisher<LogEntry> subscribeByName(String groupName, LogPosition from) {
        Objects.requireNonNull(from, "from");
        return subscriber -> {
            var _ = NamedGroups.of(host).idOf(groupName, LOOKUP_TIMEOUT).whenComplete((id, failure) -> {
                if (failure == null) {
                    host.subscribe(id, from).subscribe(subscriber);
                } else {
                    var failed = new SubmissionPublisher<LogEntry>(Runnable::run, 1);
                    failed.closeExceptionally(Futures.toFlotillaException(failure));
                    failed.subscribe(subscriber);
                }
            });
        };
    }

    /** Returns the position from which to {@link #subscribe} to new commands only; see {@link Reads#endPosition}. */
    public CompletableFuture<LogPosition> endPosition(Duration timeout) {
        return send(NO_PAYLOAD, false, timeout, (id, _, left) -> host.endPosition(id, left));
    }

    /** Returns the position after a command of this group; see {@link GroupCaller#positionAfter}. */
    public CompletableFuture<LogPosition> positionAfter(Applied<?> applied, Duration timeout) {
        ProposalResult result = new ProposalResult(applied.index(), applied.term(), 0, null);
        return Futures.catchIntoFuture(() -> host.positionAfter(groupId(), result, timeout));
    }

    private CompletableFuture<Applied<R>> sendCommand(C command, Duration timeout, Sender<ProposalResult> sender) {
        return call(() -> send(encode(codec.commands(), command), true, timeout, sender), this::decodeApplied);
    }

    private <T extends @Nullable Object> CompletableFuture<R> sendQuery(Q query, Duration timeout, Sender<T> sender) {
        return call(() -> send(encode(codec.queries(), query), false, timeout, sender), this::decodeAnswer);
    }

    private <T extends @Nullable Object> CompletableFuture<T> send(
            byte[] payload, boolean isCommand, Duration timeout, Sender<T> sender) {
        return name == null
                ? sender.send(groupId, payload, timeout)
                : ((CallerNames) NamedGroups.of(host)).call(name, payload, isCommand, timeout, sender);
    }

    private String describeGroup() {
        return name == null ? "group " + groupId : "the group of \"" + name + "\"";
    }

    private NodeHost local(String call) {
        if (host instanceof NodeHost local) {
            return local;
        }
        throw new FlotillaException.InvalidRequest(
                call + " needs a host with a replica of " + describeGroup() + "; on a client, use propose or read");
    }

    /** Like {@code thenApply}, but does not wrap failures, and passes a cancellation on. */
    private static <A extends @Nullable Object, B> CompletableFuture<B> call(
            Supplier<CompletableFuture<A>> request, Function<A, B> decoder) {
        CompletableFuture<A> source;
        try {
            source = request.get();
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
        CancellingFuture<B> target = new CancellingFuture<>();
        target.setStep(source);
        var unused = source.whenComplete((value, failure) -> {
            if (failure != null) {
                target.completeExceptionally(failure);
                return;
            }
            try {
                target.complete(decoder.apply(value));
            } catch (FlotillaException e) {
                target.completeExceptionally(e);
            }
        });
        var unusedToo = target.whenComplete((value, failure) -> source.cancel(false)); // also after an orTimeout
        return target;
    }

    /**
     * Refuses the call unless the session's group is that of this client.
     *
     * @param earlier what earlier calls may have done to a group whose state the name has inherited
     */
    private Sender<ProposalResult> onlyTo(long sessionGroupId, Outcome earlier, Sender<ProposalResult> sender) {
        return (id, payload, timeout) -> {
            if (id == sessionGroupId || name == null) {
                requireGroup(sessionGroupId, id);
                return sender.send(id, payload, timeout);
            }
            // The group that this caller remembers for the name may be outdated.
            Duration half = timeout.dividedBy(2);
            CancellingFuture<ProposalResult> result = new CancellingFuture<>();
            return Futures.relay(
                    Futures.then(NamedGroups.of(host).idOf(name, half), presentId -> {
                        if (presentId != sessionGroupId || result.isDone()) {
                            throw new FlotillaException.SessionExpired(
                                    earlier,
                                    "the session belongs to group " + sessionGroupId + ", but " + describeGroup()
                                            + " is " + presentId
                                            + "; read the name's state before you make a new command");
                        }
                        CompletableFuture<ProposalResult> sent = sender.send(presentId, payload, half);
                        result.setStep(sent);
                        return sent;
                    }),
                    result);
        };
    }

    private static void requireGroup(long sessionGroupId, long ownId) {
        if (sessionGroupId != ownId) {
            throw new FlotillaException.InvalidRequest("the session belongs to group " + sessionGroupId + ", not "
                    + ownId + "; use a client of that group");
        }
    }

    private <T> byte[] encode(Codec<T> encoder, T value) {
        Objects.requireNonNull(value, "command or query");
        try {
            return Objects.requireNonNull(encoder.encode(value), "the codec returned null");
        } catch (Exception e) {
            throw new FlotillaException.InvalidRequest(
                    "cannot encode a " + value.getClass().getName() + " for " + describeGroup() + ": " + e, e);
        }
    }

    private Applied<R> decodeApplied(ProposalResult result) {
        try {
            return new Applied<>(result.index(), result.term(), decode(result.data()));
        } catch (Throwable e) { // even an Error must complete the future
            throw new FlotillaException.ResultUnavailable("the command was applied at index " + result.index()
                    + " of " + describeGroup() + ", but its result cannot be decoded: " + e
                    + "; do not propose it again");
        }
    }

    private R decodeAnswer(@Nullable Object answer) {
        try {
            return decode(answer);
        } catch (Throwable e) { // even an Error must complete the future
            throw new FlotillaException.LookupFailed(e);
        }
    }

    private R decode(@Nullable Object result) throws Exception {
        if (result != null && !(result instanceof byte[])) {
            throw new IllegalArgumentException(
                    "it returned a " + result.getClass().getName() + "; a GroupClient needs a byte[]");
        }
        byte[] bytes = result == null ? new byte[0] : (byte[]) result;
        return Objects.requireNonNull(codec.results().decode(bytes), "the codec returned null");
    }

    /** Decodes each log entry for a typed subscriber. */
    private final class DecodingSubscriber implements Flow.Subscriber<LogEntry> {
        private final Flow.Subscriber<? super Executed<C>> target;
        private Flow.@Nullable Subscription subscription;

        DecodingSubscriber(Flow.Subscriber<? super Executed<C>> target) {
            this.target = Objects.requireNonNull(target, "subscriber");
        }

        @Override
        public void onSubscribe(Flow.Subscription started) {
            subscription = started;
            target.onSubscribe(started);
        }

        @Override
        public void onNext(LogEntry entry) {
            C command;
            try {
                command = Objects.requireNonNull(codec.commands().decode(entry.command()), "the codec returned null");
            } catch (Throwable e) { // even an Error must reach the subscriber
                Objects.requireNonNull(subscription).cancel();
                target.onError(new FlotillaException.InvalidRequest(
                        "cannot decode the command at index " + entry.index() + " of " + describeGroup() + ": " + e
                                + "; fix the codec, or subscribe from the next index",
                        e));
                return;
            }
            target.onNext(new Executed<>(entry.index(), command, entry.nextPosition()));
        }

        @Override
        public void onError(Throwable cause) {
            target.onError(cause);
        }

        @Override
        public void onComplete() {
            target.onComplete();
        }
    }
}
