package io.flotilla.spring;

import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.shards.Shards;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Scope;

/** Makes an {@link EntityClient} for each injection point, from its type argument. So a client needs no entity bean. */
@Configuration(proxyBeanMethods = false)
final class EntityClients {
    /** The raw type matches every argument, and Spring prefers an application's bean that has the exact one. */
    @Bean
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @SuppressWarnings({"rawtypes", "unchecked"})
    EntityClient flotillaEntityClient(DependencyDescriptor target, Shards shards) {
        Class entity = target.getResolvableType().as(EntityClient.class).resolveGeneric(0);
        if (entity == null || entity == Entity.class) {
            throw ServiceBeans.failure("the EntityClient of " + target.getMember()
                    + " names no entity; declare it as in EntityClient<Order>");
        }
        return ServiceBeans.<EntityClient>checking(() -> EntityClient.of(shards, entity));
    }
}
