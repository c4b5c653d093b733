package io.flotilla.spring;

import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** The conditions that turn parts of the starter on and off. {@code ConditionalOnProperty} would accept a typo. */
final class Switches {
    static final String STARTER = "enabled";
    static final String PROBLEM_DETAILS = "problem-details.enabled";

    private Switches() {}

    static final class OnStarter extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            ConditionOutcome outcome = outcome(context, STARTER, true);
            if (outcome.isMatch()) {
                requireSupported(SpringBootVersion.getVersion());
            }
            return outcome;
        }

        /** An older Spring Boot would start, but without the health indicators. */
        static void requireSupported(String bootVersion) {
            if (bootVersion.matches("[1-3]\\..*")) {
                throw new IllegalStateException(
                        "Flotilla's starter does not support Spring Boot " + bootVersion + "; move to Spring Boot 4");
            }
        }
    }

    static final class OnProblemDetails extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            return outcome(context, PROBLEM_DETAILS, false);
        }
    }

    private static ConditionOutcome outcome(ConditionContext context, String name, boolean byDefault) {
        boolean isOn = new PropertyReader(context.getEnvironment())
                .find(name)
                .map(Property::flag)
                .orElse(byDefault);
        return new ConditionOutcome(isOn, PropertyReader.PREFIX + name + " is " + isOn);
    }
}
