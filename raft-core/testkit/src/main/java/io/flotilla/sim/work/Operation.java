package io.flotilla.sim.work;

import io.flotilla.Outcome;
import io.flotilla.buffer.ByteView;
import io.flotilla.client.SessionCommand;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.check.Chain;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A client's request to a group, and its outcome. */
public final class Operation {
    /** The kind of request. */
    public enum Kind {
        PROPOSE,
        READ,
        STALE_READ
    }

    private enum End {
        OPEN,
        OK,
        REFUSED,
        APPLIED,
        UNKNOWN
    }

    private final Kind kind;
    private final long group;
    private final byte[] payload;
    private final Question question;
    private final String words;
    private final long command;
    private End end = End.OPEN;
    private long host;
    private long mustSee;
    private long index;
    private long term;
    private long answer;
    private @Nullable Object value;
    private @Nullable SessionCommand repeated;

    private Operation(Kind kind, long group, byte[] payload, Question question, String words) {
        this.kind = kind;
        this.group = group;
        this.payload = payload;
        this.question = question;
        this.words = words;
        this.command = payload.length == 0 ? 0 : Chain.hashOf(new ByteView(payload), 0, payload.length);
    }

    /** A command. Its {@code payload} must be unique in the run. */
    public static Operation propose(long group, byte[] payload, String words) {
        return new Operation(Kind.PROPOSE, group, payload, new Question(""), words);
    }

    /** A linearizable read. */
    public static Operation read(long group, Object question, String words) {
        return new Operation(Kind.READ, group, new byte[0], new Question(question), words);
    }

    /** A stale read of the replica's local state. */
    public static Operation staleRead(long group, Object question, String words) {
        return new Operation(Kind.STALE_READ, group, new byte[0], new Question(question), words);
    }

    /** Another attempt at this proposal, which a session has prepared as {@code prepared}. */
    Operation repeat(SessionCommand prepared) {
        Operation repeat = propose(group, payload, words + " again as " + prepared);
        repeat.repeated = prepared;
        return repeat;
    }

    /** Whether this repeats a session command, which may have taken effect before. Workloads do not see repeats. */
    public boolean isRepeat() {
        return repeated != null;
    }

    @Nullable
    SessionCommand repeated() {
        return repeated;
    }

    public Kind kind() {
        return kind;
    }

    /** True if it is a linearizable read. */
    public boolean isRead() {
        return kind == Kind.READ;
    }

    public long group() {
        return group;
    }

    byte[] payload() {
        return payload;
    }

    Question question() {
        return question;
    }

    /** Hash of its command, as {@link Chain} has it. */
    public long command() {
        return command;
    }

    /** Records the host to which it is sent. */
    public void ask(SimHost asked) {
        host = asked.number();
    }

    /** Number of the host that was asked. */
    public long host() {
        return host;
    }

    /**
     * Records the highest index known to be complete at its invocation. A command must come after it, and a read must
     * see it.
     */
    public void seenBefore(long atLeast) {
        mustSee = atLeast;
    }

    public long mustSee() {
        return mustSee;
    }

    /** Records success. For a read, the index is that of the last command that it saw. */
    public void succeed(long atIndex, long atTerm, long answerHash, @Nullable Object result) {
        end = End.OK;
        index = atIndex;
        term = atTerm;
        answer = answerHash;
        value = result;
    }

    /** Records a failure: certainly not applied, or of unknown outcome. */
    public void fail(boolean certainlyNot) {
        end = certainlyNot ? End.REFUSED : End.UNKNOWN;
    }

    void fail(Outcome outcome) {
        end = switch (outcome) {
            case NOT_APPLIED -> End.REFUSED;
            case APPLIED -> End.APPLIED;
            case UNKNOWN -> End.UNKNOWN;
        };
    }

    /** Whether it failed with an error that says that the command was applied. */
    public boolean appliedWithoutResult() {
        return end == End.APPLIED;
    }

    /** True while no answer is known. */
    public boolean isOpen() {
        return end == End.OPEN;
    }

    public boolean succeeded() {
        return end == End.OK;
    }

    /** Whether it failed and is certain never to be applied. */
    public boolean refused() {
        return end == End.REFUSED;
    }

    /** The command's index; for a read, that of the last command that it saw. */
    public long index() {
        return index;
    }

    public long term() {
        return term;
    }

    /** Hash of the answer. */
    public long answer() {
        return answer;
    }

    /** The answer itself. */
    public @Nullable Object value() {
        return value;
    }

    @Override
    public String toString() {
        return kind.name().toLowerCase(Locale.ROOT) + " " + words + " [" + end + " at " + index + "]";
    }
}
