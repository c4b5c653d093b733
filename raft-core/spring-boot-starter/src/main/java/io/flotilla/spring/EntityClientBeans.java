package io.flotilla.spring;

import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.shards.Shards;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;

/**
 * Defines a singleton {@link EntityClient} for each entity bean, and for each entity whose client a bean's class names.
 * So a test can mock or spy on one, as on any other bean. An application's own client bean takes its place.
 */
final class EntityClientBeans implements BeanDefinitionRegistryPostProcessor {
    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
        if (!(registry instanceof ConfigurableListableBeanFactory beans)) {
            return;
        }
        Set<Class<?>> entities = new LinkedHashSet<>();
        for (String name : beans.getBeanDefinitionNames()) {
            try {
                Class<?> type = beans.getType(name, false);
                if (type != null) {
                    addEntitiesOf(ClassUtils.getUserClass(type), entities);
                }
            } catch (RuntimeException | LinkageError e) {
                // Another library's bean can name classes that are absent. Spring reports that if it matters.
            }
        }
        for (Class<?> entity : entities) {
            ResolvableType type = ResolvableType.forClassWithGenerics(EntityClient.class, entity);
            if (Stream.of(beans.getBeanNamesForType(type, true, false)).allMatch("flotillaEntityClient"::equals)) {
                registry.registerBeanDefinition(
                        "flotillaEntityClient." + entity.getName(), definitionOf(type, entity, beans));
            }
        }
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {}

    @SuppressWarnings({"rawtypes", "unchecked"})
    private static RootBeanDefinition definitionOf(
            ResolvableType type, Class entity, ConfigurableListableBeanFactory beans) {
        RootBeanDefinition definition = new RootBeanDefinition(EntityClient.class);
        definition.setTargetType(type);
        definition.setLazyInit(true);
        definition.setPrimary(true); // over the one with the raw type
        definition.setDependsOn("flotillaShards"); // so that the client's users are destroyed before the server
        definition.setInstanceSupplier(
                () -> ServiceBeans.<EntityClient>checking(() -> EntityClient.of(beans.getBean(Shards.class), entity)));
        return definition;
    }

    private static void addEntitiesOf(Class<?> bean, Set<Class<?>> entities) {
        if (Entity.class.isAssignableFrom(bean) && AnnotationUtils.findAnnotation(bean, Kind.class) != null) {
            entities.add(bean);
        }
        for (Class<?> each = bean;
                each != null && !each.getName().startsWith("org.springframework.");
                each = each.getSuperclass()) {
            Stream<Type> parameters = Stream.<Executable>concat(
                            Stream.of(each.getDeclaredConstructors()), Stream.of(each.getDeclaredMethods()))
                    .flatMap(member -> Stream.of(member.getGenericParameterTypes()));
            Stream.concat(parameters, Stream.of(each.getDeclaredFields()).map(Field::getGenericType))
                    .forEach(type -> {
                        if (type instanceof ParameterizedType client
                                && client.getRawType() == EntityClient.class
                                && client.getActualTypeArguments()[0] instanceof Class<?> entity) {
                            entities.add(entity);
                        }
                    });
        }
    }
}
