package io.flotilla;

import io.flotilla.client.ManagedSessions;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.Limits;
import io.flotilla.raft.Repair;
import io.flotilla.request.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * The calls to a group that both a {@link NodeHost} and a {@link ClusterClient} can make. Take this type in code that
 * needs nothing else.
 *
 * <p>Thread safe, and no method blocks. Arrays are copied before a call returns. A future completes with a value or a
 * {@link FlotillaException}, no later than about 20 ms after its deadline. Timeouts must be positive and are capped at
 * one day.
 *
 * <p>Once the future of a proposal or a query is cancelled, the call is neither sent nor repeated. A command that was
 * already sent may still be applied. Not meant to be implemented by applications.
 */
public interface GroupCaller {
    /**
     * Proposes a command, and completes when it is committed and applied. It is retried until the timeout, also across
     * changes of leader, and applied at most once. The first call for a group opens a session, which all callers share.
     *
     * <p>The commands that succeed are applied in the order of their calls to this object. Repetitions keep that order,
     * and new calls wait behind them, as they do while {@value Limits#SESSION_WINDOW} commands are in flight. Other
     * forms of proposal are not ordered with these.
     *
     * @param payload at most {@link #maxMessageBytes} bytes
     * @return the result of the only execution. Fails with {@link FlotillaException.LeadershipLost} if a later command
     *     has passed this one, and with {@link FlotillaException.ResultUnavailable} if it was applied, but its result
     *     is lost or lost messages have changed its order. After the outcome {@link Outcome#UNKNOWN}, another call
     *     could apply the command twice; use {@link ManagedSessions#prepare} to be able to repeat it
     */
    CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout);

    /**
     * Makes a raw proposal, which uses no session. A command that may have been applied is never sent again, so a
     * change of leader can fail the call with {@link Outcome#UNKNOWN}. Use it for idempotent commands.
     *
     * @param routing a client has no replica and takes only {@link Routing#FORWARD}; it fails the call with {@link
     *     FlotillaException.InvalidRequest} otherwise
     */
    CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout, Routing routing);

    /**
     * Proposes or repeats a command that any session has prepared. It is retried until the deadline, and applied at
     * most once. See {@link Session#propose(byte[], Duration)} for errors.
     */
    CompletableFuture<ProposalResult> propose(SessionCommand command, Duration timeout);

    /** Returns the API for prepared commands, and for proposals that need no order. */
    ManagedSessions sessions();

    /** Opens a session, which the caller closes. */
    CompletableFuture<Session> openSession(long groupId, Duration timeout);

    /**
     * Performs a linearizable read. It is sent again only if it is lost, its server falls silent or hangs, its
     * connection breaks, or the leader changes before its lookup has begun. So a slow query runs once.
     *
     * @return the result of the state machine's {@code lookup}. Fails with {@link FlotillaException.LookupFailed} if
     *     that throws, or returns something other than a {@code byte[]} or null
     */
    CompletableFuture<byte @Nullable []> query(long groupId, byte[] query, Duration timeout);

    /** As {@link #query}, under the leader's lease if it has one; see {@link Reads#withLease}. */
    CompletableFuture<byte @Nullable []> queryWithLease(long groupId, byte[] query, Duration timeout);

    /** Returns a publisher of the commands that a group has executed; see {@link Reads#subscribe}. */
    Flow.Publisher<LogEntry> subscribe(long groupId, LogPosition from);

    /** Returns the position from which to {@link #subscribe} to new commands only; see {@link Reads#endPosition}. */
    CompletableFuture<LogPosition> endPosition(long groupId, Duration timeout);

    /**
     * Returns the position from which to {@link #subscribe} to the commands after a proposal. Call it when the proposal
     * has completed: the result names only its term, so this asks the group for the rest of its history.
     *
     * @return fails like {@link #endPosition}
     */
    default CompletableFuture<LogPosition> positionAfter(long groupId, ProposalResult result, Duration timeout) {
        return Futures.map(
                endPosition(groupId, timeout),
                end -> new LogPosition(result.index() + 1, end.incarnation(), Repair.historyOf(result.term())));
    }

    /** Returns the size in bytes above which this caller refuses every command and query. */
    default int maxMessageBytes() {
        return Limits.MAX_LARGE_MESSAGE_BYTES;
    }

    /**
     * Returns the bytes that this caller's requests in flight may hold together; its {@code maxBytesInMemory} setting.
     */
    default long maxBytesInMemory() {
        return Long.MAX_VALUE;
    }
}
