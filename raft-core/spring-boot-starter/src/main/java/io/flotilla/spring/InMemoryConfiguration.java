package io.flotilla.spring;

import io.flotilla.shards.EventSink;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.shards.Shards;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;

/**
 * The beans of a {@link FlotillaTest}. Its {@code Shards} bean turns the auto-configuration off. It keeps the health
 * indicators, because Actuator refuses a health group that names a missing one.
 */
@Configuration(proxyBeanMethods = false)
@Import({EntityClients.class, HealthIndicators.class})
final class InMemoryConfiguration {
    @Bean
    InMemoryShards flotillaInMemoryShards(
            ListableBeanFactory beans, Environment environment, ResourceLoader resources) {
        InMemoryShards memory = InMemoryShards.of(ServiceBeans.of(beans));
        memory.setApplicationVersion(
                FlotillaProperties.ofTest(environment, resources).applicationVersion());
        return memory;
    }

    @Bean
    Shards flotillaShards(InMemoryShards memory, Environment environment, ResourceLoader resources) {
        return FlotillaProperties.ofTest(environment, resources).withRetention(memory.shards());
    }

    @Bean
    TestClock flotillaTestClock(InMemoryShards memory, ObjectProvider<EventSink> sink) {
        return new TestClock(memory, sink.getIfAvailable());
    }

    @Bean
    Probes flotillaProbes() {
        return Probes.alwaysUp();
    }
}
