package io.flotilla.spring;

import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.shards.Shards;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Scope;

/** Provides an {@link EntityClient} for any entity. A client needs no entity bean. */
@Configuration(proxyBeanMethods = false)
final class EntityClients {
    /** Spring passes the current injection point to this constructor, and fails if there is none. */
    record Target(DependencyDescriptor point) {}

    @Bean
    static EntityClientBeans flotillaEntityClientBeans() {
        return new EntityClientBeans();
    }

    /**
     * Serves the injection points that {@link EntityClientBeans} cannot find, such as those of a test. The raw type
     * matches every argument, and Spring prefers a bean that has the exact one. It is null for code that asks for all
     * beans.
     */
    @Bean
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @SuppressWarnings({"rawtypes", "unchecked"})
    @Nullable
    EntityClient flotillaEntityClient(AutowireCapableBeanFactory beans, Shards shards) {
        DependencyDescriptor target;
        try {
            target = beans.createBean(Target.class).point;
        } catch (BeanCreationException e) {
            return null;
        }
        if (target.getResolvableType().toClass() != EntityClient.class) {
            return null;
        }
        Class entity = target.getResolvableType().resolveGeneric(0);
        if (entity == null || entity == Entity.class) {
            throw ServiceBeans.failure("the EntityClient of " + target.getMember()
                    + " names no entity; declare it as in EntityClient<Order>");
        }
        return ServiceBeans.<EntityClient>checking(() -> EntityClient.of(shards, entity));
    }
}
