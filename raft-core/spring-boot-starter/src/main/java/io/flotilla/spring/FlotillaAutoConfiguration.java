package io.flotilla.spring;

import io.flotilla.ClusterClient;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.KeyAccess;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.Shards;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.ResourceLoader;

/**
 * Gives an application a {@link Shards} bean, from the properties that begin with {@code flotilla.}. An unknown or
 * invalid property fails the start. An application that defines its own {@code Shards} bean, or sets {@code
 * flotilla.enabled=false}, gets no beans from here. {@link FlotillaTest} runs the service in memory.
 *
 * <p>With {@link Entity} beans or a {@link PartitionMachine} bean, the application is a server, and also has a {@link
 * ClusterServer} bean. All groups share a singleton state machine, on several threads; with the prototype scope, each
 * replica has its own. The server uses an {@link EventSink}, a {@link KeyAccess} and a {@code MeterRegistry} bean, if
 * there is one. Any other application is a client, and also has a {@link ClusterClient} bean. Both can inject an {@link
 * EntityClient} of any entity.
 *
 * <p>Each future of the {@code Shards} bean completes in a task of its own, on threads of the starter, which adds
 * threads while callbacks block. So a callback never runs on an apply thread or an event loop.
 *
 * <p>The context owns the server or client. It closes it after the web server has stopped, and after the beans that
 * depend on it.
 */
@AutoConfiguration
@ConditionalOnMissingBean(Shards.class)
@Conditional(Switches.OnStarter.class)
@Import({ServerConfiguration.class, ClientConfiguration.class, EntityClients.class, HealthIndicators.class})
public final class FlotillaAutoConfiguration {
    private FlotillaAutoConfiguration() {}

    @Bean
    static CallbackThreads flotillaCallbackThreads(ResourceLoader resources) {
        return new CallbackThreads(resources.getClassLoader());
    }
}
