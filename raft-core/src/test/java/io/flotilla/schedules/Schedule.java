package io.flotilla.schedules;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The initial members and the settings of a group, and the actions that a {@link ScheduleRun} performs on it.
 *
 * @param roles a letter for each initial member, from replica 1 on: v for a voter, l for a learner, w for a witness
 */
public record Schedule(String roles, Set<Setting> settings, List<Action> actions) {
    /** The highest replica id, also for added members. */
    static final int MAX_REPLICAS = 5;

    public enum Setting {
        PRE_VOTE,
        CHECK_QUORUM,
        /** An AppendEntries message carries many blocks. Otherwise it has one, so a follower can have any prefix. */
        LARGE_MESSAGES,
        /** Applied entries leave the memory at once, so a leader reads them from its store. */
        NO_CACHE,
        /** A replica defers inputs whenever it is steady. */
        DEFERRAL;

        String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** Parses the result of {@link #script}. */
    public static Schedule parse(String script) {
        List<String> words = List.of(script.split(",", -1));
        Set<Setting> settings = EnumSet.noneOf(Setting.class);
        Arrays.stream(Setting.values())
                .filter(setting -> words.contains(setting.word()))
                .forEach(settings::add);
        return new Schedule(
                words.get(0),
                settings,
                words.stream().skip(1L + settings.size()).map(Action::parse).toList());
    }

    /** The whole schedule as one word of a command line. */
    public String script() {
        return Stream.of(Stream.of(roles), words(), actions.stream().map(Action::toString))
                .flatMap(part -> part)
                .collect(Collectors.joining(","));
    }

    boolean has(Setting setting) {
        return settings.contains(setting);
    }

    Schedule with(List<Action> others) {
        return new Schedule(roles, settings, others);
    }

    Schedule without(Setting setting) {
        Set<Setting> rest = EnumSet.copyOf(settings);
        rest.remove(setting);
        return new Schedule(roles, rest, actions);
    }

    private Stream<String> words() {
        return settings.stream().sorted().map(Setting::word);
    }

    /** Omits the actions, because jqwik also prints the schedule from before shrinking. */
    @Override
    public String toString() {
        return actions.size() + " actions on " + ScheduleGroup.describe(ScheduleGroup.membership(roles))
                + (settings.isEmpty() ? "" : words().collect(Collectors.joining(", ", ", with ", "")));
    }
}
