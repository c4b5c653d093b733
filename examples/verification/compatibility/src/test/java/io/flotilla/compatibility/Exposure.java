package io.flotilla.compatibility;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Which types a program can get hold of: those it starts from, and whatever their public and protected members name.
 */
final class Exposure {
    private final String prefix;
    private final SortedSet<Class<?>> found = new TreeSet<>(Comparator.comparing(Class::getName));
    private final Deque<Class<?>> open = new ArrayDeque<>();

    private Exposure(String prefix) {
        this.prefix = prefix;
    }

    /** All public types whose names begin with {@code prefix} that {@code roots} lead to, themselves included. */
    static SortedSet<Class<?>> of(Collection<Class<?>> roots, String prefix) {
        Exposure exposure = new Exposure(prefix);
        roots.forEach(exposure::add);
        while (!exposure.open.isEmpty()) {
            exposure.follow(exposure.open.remove());
        }
        return exposure.found;
    }

    private void follow(Class<?> type) {
        for (Class<?> nested : type.getDeclaredClasses()) {
            add(nested);
        }
        if (type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                add(permitted);
            }
        }
        bounds(type.getTypeParameters());
        for (Class<?> part : Shape.lineage(type, prefix)) {
            if (part.getGenericSuperclass() != null) {
                add(part.getGenericSuperclass());
            }
            addAll(part.getGenericInterfaces());
        }
        for (Field field : Shape.fields(type, prefix)) {
            add(field.getGenericType());
        }
        for (Executable constructor : Shape.constructors(type)) {
            signature(constructor);
        }
        for (Method method : Shape.methods(type, prefix)) {
            signature(method);
            add(method.getGenericReturnType());
        }
    }

    private void signature(Executable member) {
        bounds(member.getTypeParameters());
        addAll(member.getGenericParameterTypes());
        addAll(member.getGenericExceptionTypes());
    }

    private void bounds(TypeVariable<?>[] parameters) {
        for (TypeVariable<?> parameter : parameters) {
            addAll(parameter.getBounds());
        }
    }

    private void addAll(Type[] types) {
        for (Type type : types) {
            add(type);
        }
    }

    private void add(Type type) {
        if (type instanceof Class<?> plain) {
            if (plain.isArray()) {
                add(plain.getComponentType());
            } else if (plain.getName().startsWith(prefix) && isPublic(plain) && found.add(plain)) {
                open.add(plain);
            }
        } else if (type instanceof ParameterizedType generic) {
            add(generic.getRawType());
            addAll(generic.getActualTypeArguments());
        } else if (type instanceof GenericArrayType array) {
            add(array.getGenericComponentType());
        } else if (type instanceof WildcardType wildcard) {
            addAll(wildcard.getUpperBounds());
            addAll(wildcard.getLowerBounds());
        }
    }

    /** Whether other packages see the type. */
    static boolean isPublic(Class<?> type) {
        Class<?> around = type.getDeclaringClass();
        return (Modifier.isPublic(type.getModifiers()) || Modifier.isProtected(type.getModifiers()))
                && (around == null || isPublic(around));
    }
}
