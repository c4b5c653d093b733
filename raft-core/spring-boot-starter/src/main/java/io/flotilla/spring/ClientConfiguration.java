package io.flotilla.spring;

import io.flotilla.ClusterClient;
import io.flotilla.config.ClientConfig;
import io.flotilla.entities.Entity;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.Shards;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;

/** The beans of a client. The start fails if the servers refuse it, but not if they are down. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnMissingBean({Entity.class, PartitionMachine.class})
@Lazy(false)
final class ClientConfiguration {
    @Bean
    ClusterClient flotillaClient(
            Environment environment,
            ResourceLoader resources,
            CallbackThreads callbacks,
            ObjectProvider<FlotillaCustomizer> customizers) {
        FlotillaProperties properties = FlotillaProperties.ofClient(environment, resources);
        ClientConfig.Builder config = properties.clientConfig().completionExecutor(callbacks.ofEngine());
        customizers.orderedStream().forEach(each -> each.customizeClient(config));
        return properties.explaining(() -> ClusterClient.connect(config.build()));
    }

    @Bean
    Shards flotillaShards(
            ClusterClient client, CallbackThreads callbacks, Environment environment, ResourceLoader resources) {
        return FlotillaProperties.ofClient(environment, resources)
                .withRetention(Shards.of(client))
                .withCallbacksOn(callbacks.ofApplication());
    }

    @Bean
    Probes flotillaProbes(ClusterClient client) {
        return Probes.of(client);
    }
}
