package io.flotilla.schedules;

import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;

/** Generates schedules for jqwik, which shrinks a failing one by removing actions. */
public final class Schedules {
    /** Runs this script instead of generated schedules. */
    public static final String REPLAY_PROPERTY = "protocol.schedule";

    /** For mutation testing: runs this many schedules for each property, without shrinking or statistics. */
    public static final String TRIES_PROPERTY = "protocol.tries";

    /** Runs this many schedules for each property that shrinks, with all checks. */
    public static final String SEARCH_PROPERTY = "protocol.search";

    private Schedules() {}

    /** Schedules that often endanger the guarantee. */
    public static Arbitrary<Schedule> against(Guarantee guarantee) {
        String script = System.getProperty(REPLAY_PROPERTY);
        return script != null
                ? Arbitraries.just(Schedule.parse(script))
                : Arbitraries.fromGenerator(
                        random -> new ShrinkableSchedule(new ScheduleGenerator(random, guarantee).generate()));
    }

    /** Whether the protocol performs all actions without an exception. */
    static boolean passesUnchecked(Schedule schedule) {
        try {
            schedule.actions().forEach(new ScheduleRun(schedule, Set.of(), Checks.NONE)::perform);
            return true;
        } catch (RuntimeException | AssertionError failure) {
            return false;
        }
    }
}
