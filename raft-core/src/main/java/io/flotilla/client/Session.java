package io.flotilla.client;

import io.flotilla.FlotillaException;
import io.flotilla.ProposalResult;
import io.flotilla.config.Limits;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client session of one group. Its proposals are retried across leader changes until their deadline, and the group
 * applies each at most once. Open one with {@link io.flotilla.NodeHost#openSession}.
 *
 * <p>Thread safe, and no method blocks. Retries can reorder proposals that are in flight together: a caller that needs
 * an order must wait for the earlier result. A group keeps {@value Limits#MAX_SESSIONS} sessions and evicts the least
 * recently used, so share a session between threads instead of opening one per request.
 */
public interface Session {
    /** Returns the group of this session. */
    long groupId();

    /**
     * Proposes a command. The payload is copied before the call returns.
     *
     * @return the result of the only execution. Fails with {@link FlotillaException.Busy} if a proposal that is
     *     {@value Limits#SESSION_WINDOW} commands older is still in flight; with
     *     {@link FlotillaException.SessionExpired} if the session is closed or evicted; and with
     *     {@link FlotillaException.ResultUnavailable} if the command was applied but its result is no longer cached.
     *     After a timeout the outcome may be unknown; use {@link #prepare} to be able to repeat the command then
     */
    CompletableFuture<ProposalResult> propose(byte[] payload, Duration timeout);

    /**
     * Assigns a sequence number to a copy of the payload without proposing it. The command can be proposed any number
     * of times, through any host, until this session has issued {@value Limits#SESSION_WINDOW} later commands.
     *
     * @throws FlotillaException.Busy if too many proposals are in flight
     * @throws FlotillaException.SessionExpired if the session is closed
     * @throws FlotillaException.PayloadTooBig above both {@value Limits#MAX_SESSION_PAYLOAD_BYTES} bytes and the host's
     *     {@code maxMessageBytes}
     */
    SessionCommand prepare(byte[] payload);

    /**
     * Proposes or repeats a command that this session has prepared. Once this call succeeds, the group may drop the
     * command's cached result.
     *
     * @return as {@link #propose(byte[], Duration)}; fails with {@link FlotillaException.InvalidRequest} for a command
     *     of another session
     */
    CompletableFuture<ProposalResult> propose(SessionCommand command, Duration timeout);

    /** Closes the session and frees its state in the group. Proposals still in flight may fail. Idempotent. */
    CompletableFuture<@Nullable Void> close(Duration timeout);
}
