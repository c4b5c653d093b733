package io.flotilla.spring;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.shards.PartitionMachine;
import java.util.List;
import java.util.function.Supplier;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;

/** Finds the application's service: all its entity beans, or its state machine bean. */
final class ServiceBeans {
    private ServiceBeans() {}

    /** Whether the application has a service, and so is a server. */
    static final class Exist extends AnyNestedCondition {
        Exist() {
            super(ConfigurationPhase.REGISTER_BEAN);
        }

        @ConditionalOnBean(Entity.class)
        static final class OnEntity {}

        @ConditionalOnBean(PartitionMachine.class)
        static final class OnStateMachine {}
    }

    /** Resolves singletons now, because a replica can also start while the context closes and resolves nothing. */
    @SuppressWarnings("ReferenceEquality") // identity is meant
    static Supplier<PartitionMachine> of(ListableBeanFactory beans) {
        List<String> entities = List.of(beans.getBeanNamesForType(Entity.class));
        List<String> machines = List.of(beans.getBeanNamesForType(PartitionMachine.class));
        if (entities.isEmpty() && machines.isEmpty()) {
            throw failure(
                    "the application has no Entity bean and no PartitionMachine bean; add the beans of its service");
        } else if (entities.isEmpty()) {
            ObjectProvider<PartitionMachine> provider = beans.getBeanProvider(PartitionMachine.class);
            PartitionMachine first = provider.getObject();
            return first == provider.getObject() ? () -> first : provider::getObject;
        } else if (!machines.isEmpty()) {
            throw failure("the application has the Entity beans " + entities + " and the PartitionMachine beans "
                    + machines + ", but a service has only one sort; remove the other");
        }
        List<Entity<?>> all = entities.stream()
                .filter(name -> !ScopedProxyUtils.isScopedTarget(name))
                .<Entity<?>>map(name -> (Entity<?>) beans.getBean(name))
                .toList();
        return checking(() -> {
            all.forEach(EntityProxies::check);
            return Entities.of(all);
        });
    }

    /** Runs a step that checks entities, and reports an invalid one without a stack trace. */
    static <T> T checking(Supplier<T> step) {
        try {
            return step.get();
        } catch (IllegalArgumentException e) {
            throw new StartFailure(
                    new FlotillaException.InvalidRequest("an entity is invalid: " + e.getMessage(), e), List.of());
        }
    }

    static StartFailure failure(String message) {
        return new StartFailure(new FlotillaException.InvalidRequest(message), List.of());
    }
}
