package io.flotilla.spring;

import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** The health indicators {@code flotilla} and {@code flotillaLiveness}, for the Actuator of Spring Boot 3. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(HealthIndicator.class)
@Conditional(Switches.OnHealth.class)
final class Boot3Health {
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
