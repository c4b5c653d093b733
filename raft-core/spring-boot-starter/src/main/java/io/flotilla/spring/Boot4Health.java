package io.flotilla.spring;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** The health indicators {@code flotilla} and {@code flotillaLiveness}, for the Actuator of Spring Boot 4. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnMissingClass("org.springframework.boot.actuate.health.HealthIndicator")
@Conditional(Switches.OnHealth.class)
final class Boot4Health {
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
