package io.flotilla.spring;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicators {@code flotilla} and {@code flotillaLiveness}, for an application with Actuator. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnEnabledHealthIndicator("flotilla")
final class HealthIndicators {
    @Bean
    HealthIndicator flotillaHealthIndicator(Probes probes) {
        return () -> {
            Probes.Report report = probes.health().get();
            return Health.status(report.status()).withDetails(report.details()).build();
        };
    }

    @Bean
    HealthIndicator flotillaLivenessHealthIndicator(Probes probes) {
        return () -> Health.status(probes.liveness()).build();
    }
}
