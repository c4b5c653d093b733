package io.flotilla.client;

import io.flotilla.ProposalResult;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Exactly-once proposals through sessions that the host opens, shares between callers, and replaces when they expire.
 * Obtain it from {@link io.flotilla.NodeHost#sessions}. It works on any host.
 *
 * <p>Thread safe, and no method blocks. Payloads are copied before a call returns, and have at most {@value
 * io.flotilla.config.Limits#MAX_SESSION_PAYLOAD_BYTES} bytes, or the host's {@code maxMessageBytes} if that is more.
 * Each timeout includes the opening of a session. If that fails, the outcome is {@code NOT_APPLIED}.
 */
public interface ManagedSessions {
    /**
     * Proposes a command, and retries it across leader changes until the deadline. It is applied at most once, and
     * exactly once if the call succeeds. Unlike {@link io.flotilla.GroupCaller#propose(long, byte[], Duration)}, it
     * also repeats a command that a later one has passed, so retries can reorder proposals that are in flight together.
     *
     * <p>While the group's session opens, or has {@value io.flotilla.config.Limits#SESSION_WINDOW} proposals in its
     * window, calls wait in their order. They fail with {@link io.flotilla.FlotillaException.Busy} only at the memory
     * limit for proposals, or if the host is overloaded.
     *
     * @return as {@link Session#propose(byte[], Duration)}. The outcome is {@code UNKNOWN} if the deadline passed, or
     *     the session expired, after an attempt that may have been applied. Calling this method again could then apply
     *     the command twice; use {@link #prepare} for commands that must be repeatable
     */
    CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout);

    /**
     * As {@link #propose(long, byte[], Duration)}, for a caller that could send the command elsewhere. After {@code
     * leaderTimeout}, it retries only a command that may have been applied. Any other fails with the outcome {@code
     * NOT_APPLIED} when its current attempt ends. A command that waits for the session's window waits on while the
     * window moves. The default implementation ignores {@code leaderTimeout}.
     */
    default CompletableFuture<ProposalResult> propose(
            long groupId, byte[] payload, Duration timeout, Duration leaderTimeout) {
        return propose(groupId, payload, timeout);
    }

    /**
     * Returns a view of these sessions whose {@code propose} may use half of the reserve of a nearly full state disk.
     * Use it for commands that finish work that was accepted earlier. It has no effect on a client, on prepared
     * commands, and on a forwarded command above {@value io.flotilla.config.Limits#MAX_SESSION_PAYLOAD_BYTES} bytes.
     */
    default ManagedSessions usingReserve() {
        return this;
    }

    /**
     * Returns a command for {@link io.flotilla.NodeHost#propose(SessionCommand, Duration)}, without proposing it. The
     * command can be repeated on any host, even after this host has died. It stays valid until this host has prepared
     * {@value io.flotilla.config.Limits#SESSION_WINDOW} later commands for the group, or the group evicts the session.
     * Propose it on this host first: that is how this host learns of an eviction.
     */
    CompletableFuture<SessionCommand> prepare(long groupId, byte[] payload, Duration timeout);

    /**
     * Opens the session that {@link #propose} uses, unless it is already open. This call is optional; use it to check
     * in advance that the group supports sessions.
     */
    CompletableFuture<@Nullable Void> open(long groupId, Duration timeout);
}
