package io.flotilla;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The base class of request failures, with one subclass per cause. {@link #outcome()} tells whether the request may
 * have taken effect. Exceptions that are frequent under load have no stack trace, unless {@link
 * Blocking#await} throws them.
 */
public abstract sealed class FlotillaException extends RuntimeException implements Cloneable {
    private final Outcome outcome;
    private final boolean hasTrace;

    private FlotillaException(Outcome outcome, String message, @Nullable Throwable cause, boolean trace) {
        this.hasTrace = trace; // the superclass's constructor fills in the stack trace
        this.outcome = outcome;
        super(message, cause, false, true);
    }

    /** Does nothing for the exceptions that have no stack trace. */
    @Override
    @SuppressWarnings("UnsynchronizedOverridesSynchronized") // the inherited method locks
    public final Throwable fillInStackTrace() {
        return hasTrace ? super.fillInStackTrace() : this;
    }

    /** Returns a copy, because many callers may share one exception. */
    final FlotillaException withCallersStack() {
        try {
            FlotillaException copy = (FlotillaException) clone();
            copy.recordStack();
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    private void recordStack() {
        var _ = super.fillInStackTrace();
    }

    /** Returns whether the failed request may have taken effect. */
    public final Outcome outcome() {
        return outcome;
    }

    /** Settings, arguments or stored data are invalid or inconsistent. Correct them before retrying. */
    public static sealed class InvalidRequest extends FlotillaException {
        public InvalidRequest(String message) {
            super(Outcome.NOT_APPLIED, message, null, true);
        }

        public InvalidRequest(String message, Throwable cause) {
            super(Outcome.NOT_APPLIED, message, cause, true);
        }
    }

    /**
     * A key has run a command with other bytes under this request id. This call has changed nothing. The earlier
     * command stays applied, unless it has a {@link #rejectionCode}. Do not send an applied command again under a new
     * id.
     */
    public static final class RequestIdReused extends InvalidRequest {
        private final @Nullable String rejectionCode;

        public RequestIdReused(String message) {
            super(message);
            this.rejectionCode = null;
        }

        public RequestIdReused(String message, String rejectionCode) {
            super(message);
            this.rejectionCode = rejectionCode;
        }

        /**
         * Returns the code with which an entity has {@linkplain Rejected rejected} the earlier command; empty if that
         * was applied.
         */
        public Optional<String> rejectionCode() {
            return Optional.ofNullable(rejectionCode);
        }
    }

    /**
     * An entity has refused a call by its own rules. Its handler throws this exception, and the caller gets the code
     * and the message. The call has changed nothing. A repetition under the same request id gets the same rejection.
     */
    public static final class Rejected extends FlotillaException {
        private static final Pattern CODE = Pattern.compile("[A-Za-z0-9._-]{1,64}");

        private final String code;

        /** A rejection whose message is its code. */
        public Rejected(String code) {
            this(code, code);
        }

        /**
         * @param code for programs: 1 to 64 ASCII letters, digits, dots, underscores or hyphens
         * @param message for people. The caller gets its first 300 characters
         * @throws IllegalArgumentException for any other code
         */
        public Rejected(String code, String message) {
            super(Outcome.NOT_APPLIED, Objects.requireNonNull(message, "message"), null, false);
            if (!CODE.matcher(code).matches()) {
                throw new IllegalArgumentException(
                        "the code of a rejection must be 1 to 64 ASCII letters, digits, dots,"
                                + " underscores or hyphens; pass other text as its message");
            }
            this.code = code;
        }

        /** Returns the reason for programs, such as {@code insufficient-funds}. */
        public String code() {
            return code;
        }
    }

    /**
     * An entity's handler has thrown an unexpected exception, whose stack is in the leader's log. The call has changed
     * nothing, and a repetition runs the handler again.
     */
    public static final class CallFailed extends FlotillaException {
        public CallFailed(String message) {
            super(Outcome.NOT_APPLIED, message, null, false);
        }
    }

    /** The payload is larger than the limit. */
    public static final class PayloadTooBig extends FlotillaException {
        public PayloadTooBig(long size, long limit) {
            super(
                    Outcome.NOT_APPLIED,
                    "payload of " + size + " bytes exceeds the limit of " + limit + "; split it",
                    null,
                    true);
        }

        public PayloadTooBig(String message) {
            super(Outcome.NOT_APPLIED, message, null, true);
        }
    }

    /**
     * This host runs no replica of the group. For a proposal that may be forwarded, this also means that no connected
     * host has reported a replica; the message names those that did not answer. The group may still exist;
     * {@link Groups#state} tells. A {@link ClusterClient} gets this error only if the group is known not to exist.
     */
    public static final class UnknownGroup extends FlotillaException {
        public UnknownGroup(long groupId) {
            super(
                    Outcome.NOT_APPLIED,
                    "group " + groupId
                            + " has no replica on this host; start one first, or check that a host with one is connected",
                    null,
                    true);
        }

        /** @param detail which hosts have not answered, and the remedy */
        public UnknownGroup(long groupId, String detail) {
            super(
                    Outcome.NOT_APPLIED,
                    "group " + groupId + " has no replica on this host or on those that answered; " + detail,
                    null,
                    true);
        }

        /** Creates the error that a server has reported to a client. */
        public static UnknownGroup remote(String message) {
            return new UnknownGroup(message);
        }

        private UnknownGroup(String message) {
            super(Outcome.NOT_APPLIED, message, null, false);
        }
    }

    /**
     * Either this replica is not the leader and the caller disabled forwarding, or this replica is not the leader of
     * the expected term.
     */
    public static final class NotLeader extends FlotillaException {
        private final LeaderInfo leader;

        public NotLeader(LeaderInfo leader) {
            super(Outcome.NOT_APPLIED, "not the leader; known leader: " + leader, null, false);
            this.leader = leader;
        }

        public NotLeader(LeaderInfo leader, long expectedTerm) {
            super(
                    Outcome.NOT_APPLIED,
                    "not the leader of term " + expectedTerm + "; known leader: " + leader
                            + "; stop the tasks of that term",
                    null,
                    false);
            this.leader = leader;
        }

        /** Returns the leader known to this replica. */
        public LeaderInfo leader() {
            return leader;
        }
    }

    /** No leader was known before the deadline, or the caller chose not to wait for one. Retry later. */
    public static final class NoLeader extends FlotillaException {
        public NoLeader(long groupId) {
            super(
                    Outcome.NOT_APPLIED,
                    "group " + groupId
                            + " has no known leader now; try again, and if this lasts, see the status of the group: its replicas may be down or quarantined",
                    null,
                    false);
        }

        private NoLeader(String message) {
            super(Outcome.NOT_APPLIED, message, null, false);
        }

        /** Creates the error that a service of another host has passed on. */
        public static NoLeader remote(String message) {
            return new NoLeader(message);
        }
    }

    /** A limit was reached, or the state disks are nearly full; the message says which. Back off and retry. */
    public static final class Busy extends FlotillaException {
        public Busy(String reason) {
            super(Outcome.NOT_APPLIED, reason, null, false);
        }
    }

    /**
     * The deadline passed, or cannot be met at the current load. The outcome is unknown if the request may have been
     * appended to a log.
     */
    public static sealed class DeadlineExceeded extends FlotillaException {
        public DeadlineExceeded(Outcome outcome, String message) {
            super(outcome, message, null, false);
        }
    }

    /**
     * The group has served a query, whose lookup still signalled {@link io.flotilla.statemachine.NotYet} at the
     * deadline. This is no outage. Ask again to keep waiting.
     */
    public static final class StillWaiting extends DeadlineExceeded {
        public StillWaiting(String message) {
            super(Outcome.NOT_APPLIED, message);
        }
    }

    /**
     * The leader that accepted the request stepped down, or the connection to it broke, before the result was known.
     * Also used when there is no connection to the leader; then nothing was sent and the outcome is
     * {@link Outcome#NOT_APPLIED}.
     */
    public static final class LeadershipLost extends FlotillaException {
        public LeadershipLost(Outcome outcome, String message) {
            super(outcome, message, null, false);
        }
    }

    /** The host or replica is stopping or has stopped. */
    public static final class Stopped extends FlotillaException {
        public Stopped(Outcome outcome, String message) {
            super(outcome, message, null, false);
        }
    }

    /**
     * The replica is disabled by a local failure (state machine, corrupt log, fenced store) until the cause is fixed.
     */
    public static final class Unavailable extends FlotillaException {
        public Unavailable(Outcome outcome, String message, @Nullable Throwable cause) {
            super(outcome, message, cause, true);
        }
    }

    /**
     * A snapshot failed; the message gives the reason. The replica is otherwise healthy, and the call can be retried.
     */
    public static final class SnapshotFailed extends FlotillaException {
        public SnapshotFailed(String message, @Nullable Throwable cause) {
            super(Outcome.NOT_APPLIED, message, cause, true);
        }
    }

    /**
     * A file cannot be imported: it is corrupt, truncated, not a snapshot, or from another group or a newer release.
     * The message says which.
     */
    public static final class BadSnapshot extends FlotillaException {
        public BadSnapshot(String message, @Nullable Throwable cause) {
            super(Outcome.NOT_APPLIED, message, cause, true);
        }
    }

    /** The state machine's lookup threw; its exception is the cause. */
    public static final class LookupFailed extends FlotillaException {
        public LookupFailed(Throwable cause) {
            super(Outcome.NOT_APPLIED, "the state machine's lookup failed: " + cause, cause, true);
        }

        /** Creates the error for a lookup that failed on another host. It has no cause. */
        public static LookupFailed remote(String message) {
            return new LookupFailed(Outcome.NOT_APPLIED, message);
        }

        private LookupFailed(Outcome outcome, String message) {
            super(outcome, message, null, false);
        }
    }

    /** A blocking method was called from a callback or an engine thread, where it could deadlock. */
    public static final class WouldDeadlock extends FlotillaException {
        public WouldDeadlock(String call) {
            super(
                    Outcome.NOT_APPLIED,
                    call + " is a blocking call and is not allowed on an engine thread; use the asynchronous form "
                            + "there",
                    null,
                    true);
        }
    }

    /**
     * A data directory cannot be used as configured. For a mismatch, the message gives the stored and configured
     * values.
     */
    public static final class BadDirectory extends FlotillaException {
        public BadDirectory(String message, @Nullable Throwable cause) {
            super(Outcome.NOT_APPLIED, message, cause, true);
        }
    }

    /** The command was applied, but its result cannot be delivered. Do not propose it again. */
    public static final class ResultUnavailable extends FlotillaException {
        public ResultUnavailable(String message) {
            super(Outcome.APPLIED, message, null, false);
        }
    }

    /** A conditional membership change expected a different membership index. Read the membership and decide again. */
    public static final class MembershipChanged extends FlotillaException {
        public MembershipChanged(Outcome outcome, long groupId, long expectedIndex, long actualIndex) {
            super(
                    outcome,
                    "the membership of group " + groupId + " has index " + actualIndex + ", not the expected "
                            + expectedIndex + "; read it again with NodeHost.membership",
                    null,
                    false);
        }

        public MembershipChanged(Outcome outcome, String message) {
            super(outcome, message, null, false);
        }
    }

    /**
     * The session is unknown, closed or evicted, or the command is outside the session's window of sequence numbers.
     * This attempt did not run.
     */
    public static final class SessionExpired extends FlotillaException {
        public SessionExpired(Outcome outcome, String message) {
            super(outcome, message, null, false);
        }
    }

    /** A host lacks the requested service, or its build is too old for the request. The message has the remedy. */
    public static final class Unsupported extends FlotillaException {
        public Unsupported(String message) {
            super(Outcome.NOT_APPLIED, message, null, false);
        }
    }

    /** The group was destroyed. Its id cannot be used again. */
    public static final class GroupDestroyed extends FlotillaException {
        public GroupDestroyed(Outcome outcome, long groupId) {
            this(outcome, "group " + groupId + " was destroyed; use another group id");
        }

        private GroupDestroyed(Outcome outcome, String message) {
            super(outcome, message, null, false);
        }

        /** Creates the error that a service of another host has passed on. */
        public static GroupDestroyed remote(Outcome outcome, String message) {
            return new GroupDestroyed(outcome, message);
        }
    }

    /** The call needs the group's data, but the local replica is a witness. */
    public static final class WitnessReplica extends FlotillaException {
        public WitnessReplica(long groupId) {
            super(
                    Outcome.NOT_APPLIED,
                    "the replica of group " + groupId
                            + " on this host is a witness and has no data; use a full replica",
                    null,
                    false);
        }
    }

    /** The requested log entries have been compacted, or a repair or a restore has replaced their history. */
    public static final class LogCompacted extends FlotillaException {
        private final long firstIndex;

        public LogCompacted(long groupId, long index, long firstIndex) {
            super(
                    Outcome.NOT_APPLIED,
                    "entry " + index + " of group " + groupId + " was compacted; the log starts at " + firstIndex
                            + "; start from a snapshot",
                    null,
                    false);
            this.firstIndex = firstIndex;
        }

        /** For a position whose history is replaced. */
        public LogCompacted(long groupId, LogPosition replaced) {
            super(
                    Outcome.NOT_APPLIED,
                    "the position at index " + replaced.nextIndex() + " is not in the log of group " + groupId
                            + ", because a repair or a restore has replaced its history, or it is another group's;"
                            + " get the end position, read the state, and subscribe from there",
                    null,
                    false);
            this.firstIndex = 0;
        }

        /** Returns the first index that the log still had; 0 if its history was replaced. */
        public long firstIndex() {
            return firstIndex;
        }
    }

    /** A server's {@link ClientAccess} does not allow the request, or the server accepts no clients. */
    public static final class PermissionDenied extends FlotillaException {
        public PermissionDenied(String message) {
            super(Outcome.NOT_APPLIED, message, null, false);
        }
    }

    /** An update of the placement configuration named a version that is not the current one. */
    public static final class ConfigChanged extends FlotillaException {
        public ConfigChanged(long expected, long actual) {
            super(
                    Outcome.NOT_APPLIED,
                    "the configuration has version " + actual + ", not " + expected
                            + "; read it again and repeat the change",
                    null,
                    false);
        }
    }
}
