package io.flotilla;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One thing that does not work now. Decide by its kind and its fields, because any release may reword its text.
 *
 * @param kind its kind; {@code UNKNOWN} if it comes from a release with other kinds
 * @param group the group that it concerns, or one of several; null for none
 * @param replica the replica of that group that it concerns; null for none
 * @param host the other host that it concerns; null for none
 * @param text the cause and often the remedy, for people. It can quote an exception
 */
public record Problem(
        ProblemKind kind,
        @Nullable Long group,
        @Nullable Long replica,
        @Nullable String host,
        String text) {
    public Problem {
        kind = Objects.requireNonNullElse(kind, ProblemKind.UNKNOWN); // a JSON reader gives null for a newer kind
        Objects.requireNonNull(text, "text");
    }

    /** Returns a problem of the reporting host, or of the whole cluster. */
    public static Problem of(ProblemKind kind, String text) {
        return new Problem(kind, null, null, null, text);
    }

    /** Returns a problem of a group. */
    public static Problem ofGroup(ProblemKind kind, long group, String text) {
        return new Problem(kind, group, null, null, text);
    }

    /** Returns a problem of a replica on the reporting host. */
    public static Problem ofReplica(ProblemKind kind, long group, long replica, String text) {
        return new Problem(kind, group, replica, null, text);
    }

    /** Returns a problem of another host. */
    public static Problem ofHost(ProblemKind kind, String host, String text) {
        return new Problem(kind, null, null, host, text);
    }

    /** Returns this problem with another text. */
    public Problem withText(String newText) {
        return new Problem(kind, group, replica, host, newText);
    }
}
