package io.flotilla.schedules;

import java.util.Locale;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/** Replaces the failure of a schedule with its shrunk steps, and a command that repeats them. */
public final class ScheduleReport implements AroundPropertyHook {
    /** A schedule has broken a rule of a guarantee, or the protocol has thrown. */
    public static final class Violation extends AssertionError {
        private final transient Schedule schedule;
        private final Guarantee guarantee;

        public Violation(Schedule schedule, Guarantee guarantee, Throwable cause) {
            super(cause.getMessage(), cause);
            this.schedule = schedule;
            this.guarantee = guarantee;
        }
    }

    @Override
    public PropagationMode propagateTo() {
        return PropagationMode.ALL_DESCENDANTS;
    }

    @Override
    public PropertyExecutionResult aroundProperty(PropertyLifecycleContext context, PropertyExecutor property) {
        Integer search = Integer.getInteger(Schedules.SEARCH_PROPERTY);
        if (search != null) {
            context.attributes().setTries(search);
        }
        Integer tries = Integer.getInteger(Schedules.TRIES_PROPERTY);
        if (tries != null) {
            context.attributes().setTries(tries);
            context.attributes().setShrinking(ShrinkingMode.OFF);
        }
        PropertyExecutionResult result = property.execute();
        if (!(result.throwable().orElse(null) instanceof Violation shrunk)) {
            return result;
        }
        String test = context.containerClass().getSimpleName() + "#"
                + context.targetMethod().getName();
        String report = shrunk.guarantee.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " is broken by "
                + shrunk.schedule + ":\n"
                + String.join("\n", ScheduleTrace.lines(shrunk.schedule, shrunk.guarantee))
                + "\n  " + shrunk.getMessage()
                + "\n  again: mvn -B test -Pquick -pl raft-core -am -Dtest=" + test + " -D"
                + Schedules.REPLAY_PROPERTY + "=" + shrunk.schedule.script();
        return result.mapToFailed(new AssertionError(report, shrunk.getCause()));
    }
}
