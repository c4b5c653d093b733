package io.flotilla.chaos;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings of a group, and the actions that a {@link ScheduleRun} performs on it. */
public record Schedule(boolean preVote, boolean checkQuorum, List<Action> actions) {
    /** The replicas have the ids 1 to 4. */
    public static final int REPLICAS = 4;

    /** Replicas 1 to 3 start as voters, and replica 4 as a learner. */
    static final int VOTERS = 3;

    private static final String PRE_VOTE = "pre-vote";
    private static final String CHECK_QUORUM = "check-quorum";

    /** Parses the result of {@link #script}. */
    public static Schedule parse(String script) {
        List<String> words = List.of(script.split(",", -1));
        return new Schedule(
                words.contains(PRE_VOTE),
                words.contains(CHECK_QUORUM),
                words.stream()
                        .filter(word -> !word.equals(PRE_VOTE) && !word.equals(CHECK_QUORUM))
                        .map(Action::parse)
                        .toList());
    }

    /** The whole schedule as one word of a command line. */
    public String script() {
        return Stream.concat(settings(), actions.stream().map(Action::toString)).collect(Collectors.joining(","));
    }

    private Stream<String> settings() {
        return Stream.of(preVote ? PRE_VOTE : "", checkQuorum ? CHECK_QUORUM : "")
                .filter(word -> !word.isEmpty());
    }

    /** Omits the actions, because jqwik also prints the schedule from before shrinking. */
    @Override
    public String toString() {
        return actions.size() + " actions, " + (preVote ? "with " : "without ") + PRE_VOTE + ", "
                + (checkQuorum ? "with " : "without ") + CHECK_QUORUM;
    }
}
