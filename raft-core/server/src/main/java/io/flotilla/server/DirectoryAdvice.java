package io.flotilla.server;

import io.flotilla.ProblemKind;
import java.util.Arrays;

/**
 * The advice on the directories of a server that is down. No other message advises moving them aside: all others say
 * to keep them, or refer to the status.
 */
enum DirectoryAdvice {
    KEEP(
            ProblemKind.DOWN_WITH_NEEDED_DATA,
            "Keep its directories, which may have the last copy of a group. If it is refused, include it"
                    + " in flotilla recover. If its disk is lost, start it on a new one"),
    INSPECT(
            ProblemKind.DOWN_WITH_UNKNOWN_DATA,
            "Every known group runs without it, but a recovery can forget groups. If it is refused, stop it."
                    + " If flotilla inspect on it lists a plain group that flotilla groups lacks, and that you have not"
                    + " destroyed, include it in flotilla recover; otherwise move its directories aside and start it."
                    + " Do not delete them, because they may have newer writes than the cluster."
                    + " If its disk is lost, start it on a new one"),
    MOVE_ASIDE(
            ProblemKind.DOWN_AND_REPLACEABLE,
            "Every group runs without it, so if it is refused or its disk is lost, move its directories"
                    + " aside and start it, or remove it. Do not delete them if it has run apart from this cluster,"
                    + " because they may then have newer writes"),
    FOLLOW_REFUSAL(ProblemKind.DOWN_WITH_FOREIGN_DATA, "keep its directories, and do as the refusal says");

    final ProblemKind kind;
    final String text;

    DirectoryAdvice(ProblemKind kind, String text) {
        this.kind = kind;
        this.text = text;
    }

    static boolean isAdvice(ProblemKind kind) {
        return Arrays.stream(values()).anyMatch(advice -> advice.kind == kind);
    }
}
