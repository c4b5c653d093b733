package io.flotilla.spring;

import io.flotilla.entities.Context;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Returned;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;

/** A proxy's own fields are never set. A handler that it cannot pass on to its target would read settings as zero. */
final class EntityProxies {
    private EntityProxies() {}

    /** @throws IllegalArgumentException if the bean is a proxy that cannot override one of its handlers */
    static void check(Entity<?> bean) {
        if (!AopUtils.isCglibProxy(bean)) {
            return;
        }
        Class<?> proxy = bean.getClass();
        for (Class<?> each = proxy.getSuperclass(); each != Entity.class; each = each.getSuperclass()) {
            for (Method method : each.getDeclaredMethods()) {
                boolean isCalled = method.getName().equals("on")
                        || method.getName().equals("initialState")
                        || isOtherHandler(method, proxy.getSuperclass());
                if (isCalled && !Modifier.isStatic(method.getModifiers()) && !canOverride(proxy, method)) {
                    throw new IllegalArgumentException(
                            "Spring's proxy cannot override " + method + "; make that method public and not final");
                }
            }
        }
    }

    /** Whether it takes a returned message, and is no helper of an {@code on} of the entity. */
    private static boolean isOtherHandler(Method method, Class<?> entity) {
        return method.getParameterCount() == 2
                && !method.isSynthetic()
                && method.getParameterTypes()[0] == Returned.class
                && method.getParameterTypes()[1] == Context.class
                && method.getReturnType() == void.class
                && Stream.of(ReflectionUtils.getAllDeclaredMethods(entity))
                        .noneMatch(other -> other.getName().equals("on")
                                && Arrays.equals(other.getGenericParameterTypes(), method.getGenericParameterTypes()));
    }

    private static boolean canOverride(Class<?> proxy, Method method) {
        int modifiers = method.getModifiers();
        Class<?> declaring = method.getDeclaringClass();
        return !Modifier.isPrivate(modifiers)
                && !Modifier.isFinal(modifiers)
                && (Modifier.isPublic(modifiers)
                        || Modifier.isProtected(modifiers)
                        || (proxy.getPackageName().equals(declaring.getPackageName())
                                && Objects.equals(proxy.getClassLoader(), declaring.getClassLoader())));
    }
}
