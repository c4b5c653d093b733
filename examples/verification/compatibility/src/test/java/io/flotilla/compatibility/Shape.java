package io.flotilla.compatibility;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The members of a type that other packages can see. Inherited members count, so moving one to a supertype changes
 * nothing.
 */
final class Shape {
    private Shape() {}

    /** Whether users can write subtypes: neither final nor sealed, and an interface or with a constructor for them. */
    static boolean isOpen(Class<?> type) {
        return !Modifier.isFinal(type.getModifiers())
                && !type.isSealed()
                && (type.isInterface()
                        || Stream.of(type.getDeclaredConstructors()).anyMatch(Shape::isOutside));
    }

    /** The type and its supertypes, those that members are inherited from first. */
    static Set<Class<?>> lineage(Class<?> type) {
        Set<Class<?>> all = new LinkedHashSet<>();
        for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            all.add(each);
        }
        List<Class<?>> next = new ArrayList<>(all);
        while (!next.isEmpty()) {
            List<Class<?>> interfaces = next.stream()
                    .flatMap(each -> Arrays.stream(each.getInterfaces()))
                    .toList();
            all.addAll(interfaces);
            next = new ArrayList<>(interfaces);
        }
        return all;
    }

    /** The part of the lineage whose names begin with {@code prefix}: the members of others are not ours to promise. */
    static List<Class<?>> lineage(Class<?> type, String prefix) {
        return lineage(type).stream()
                .filter(each -> each.getName().startsWith(prefix))
                .toList();
    }

    static List<Constructor<?>> constructors(Class<?> type) {
        return Stream.of(type.getDeclaredConstructors())
                .filter(constructor -> isVisible(constructor, type))
                .toList();
    }

    static List<Field> fields(Class<?> type, String prefix) {
        return lineage(type, prefix).stream()
                .flatMap(each -> Stream.of(each.getDeclaredFields()))
                .filter(field -> isVisible(field, type))
                .toList();
    }

    /** Every visible method except those of {@link Object}. An override replaces the overridden method. */
    static Collection<Method> methods(Class<?> type, String prefix) {
        return methods(type, lineage(type, prefix));
    }

    /** The methods that a concrete subtype must implement, wherever they were declared. */
    static List<Method> abstractMethods(Class<?> type) {
        return methods(type, lineage(type)).stream()
                .filter(method -> Modifier.isAbstract(method.getModifiers()))
                .toList();
    }

    private static Collection<Method> methods(Class<?> type, Collection<Class<?>> lineage) {
        Map<String, Method> methods = new LinkedHashMap<>();
        for (Class<?> each : lineage) {
            for (Method method : each.getDeclaredMethods()) {
                boolean inherited = each == type || !each.isInterface() || !Modifier.isStatic(method.getModifiers());
                if (inherited && isVisible(method, type) && !isOfObject(method)) {
                    String key = method.getName() + Arrays.toString(method.getParameterTypes());
                    methods.merge(key, method, Shape::nearer);
                }
            }
        }
        return methods.values();
    }

    /** The one that a call reaches: the first found, unless the second is of a subinterface of the first's. */
    private static Method nearer(Method first, Method second) {
        boolean overrides = first.getDeclaringClass() != second.getDeclaringClass()
                && first.getDeclaringClass().isAssignableFrom(second.getDeclaringClass());
        return overrides ? second : first;
    }

    private static boolean isVisible(Member member, Class<?> type) {
        return !member.isSynthetic()
                && (Modifier.isPublic(member.getModifiers())
                        || (Modifier.isProtected(member.getModifiers()) && isOpen(type)));
    }

    private static boolean isOutside(Member member) {
        return Modifier.isPublic(member.getModifiers()) || Modifier.isProtected(member.getModifiers());
    }

    private static boolean isOfObject(Method method) {
        return Stream.of(Object.class.getDeclaredMethods())
                .anyMatch(known -> known.getName().equals(method.getName())
                        && Arrays.equals(known.getParameterTypes(), method.getParameterTypes()));
    }
}
