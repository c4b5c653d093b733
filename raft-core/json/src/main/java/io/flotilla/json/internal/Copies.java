package io.flotilla.json.internal;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Copies the mutable parts of a value whose type JSON supports. Unlike a decoded value, the copy keeps its nulls, and
 * its collections can be changed.
 */
final class Copies {
    private record Access(Constructor<?> constructor, List<Method> accessors) {}

    private static final ClassValue<Access> RECORDS = new ClassValue<>() {
        @Override
        protected Access computeValue(Class<?> type) {
            List<Method> accessors = Stream.of(type.getRecordComponents())
                    .map(RecordComponent::getAccessor)
                    .toList();
            accessors.forEach(each -> each.setAccessible(true));
            try {
                Constructor<?> constructor = type.getDeclaredConstructor(
                        accessors.stream().map(Method::getReturnType).toArray(Class<?>[]::new));
                constructor.setAccessible(true);
                return new Access(constructor, accessors);
            } catch (NoSuchMethodException e) {
                throw new IllegalArgumentException(type.getName() + " has no canonical constructor", e);
            }
        }
    };

    private Copies() {}

    /** Returns the argument itself if it is immutable. */
    static @Nullable Object of(@Nullable Object value) {
        if (value instanceof byte[] bytes) {
            return bytes.clone();
        } else if (value instanceof Optional<?> optional) {
            return optional.isEmpty() ? optional : optional.map(Copies::of);
        } else if (value instanceof Set<?> set) {
            return new LinkedHashSet<>(set); // its elements are scalars
        } else if (value instanceof List<?> list) {
            List<@Nullable Object> copy = new ArrayList<>();
            list.forEach(each -> copy.add(of(each)));
            return copy;
        } else if (value instanceof Map<?, ?> map) {
            Map<Object, @Nullable Object> copy = new LinkedHashMap<>();
            map.forEach((key, each) -> copy.put(key, of(each)));
            return copy;
        }
        return value instanceof Record record ? ofRecord(record) : value;
    }

    @SuppressWarnings("ReferenceEquality") // an unchanged component needs no new record
    private static Object ofRecord(Record record) {
        Access access = RECORDS.get(record.getClass());
        @Nullable Object[] components = new Object[access.accessors.size()];
        boolean isChanged = false;
        try {
            for (int i = 0; i < components.length; i++) {
                Object component = access.accessors.get(i).invoke(record);
                components[i] = of(component);
                isChanged |= components[i] != component;
            }
            return isChanged ? access.constructor.newInstance(components) : record;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    record.getClass().getName() + " cannot be built from its own components", e);
        }
    }
}
