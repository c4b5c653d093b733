package io.flotilla.json.internal;

import io.flotilla.json.Removed;
import io.flotilla.json.StoredAs;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Reads the annotations of a type. */
final class StoredNames {
    private static final ClassValue<String> OF_TYPES = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            return nameOf(type, type.getSimpleName());
        }
    };

    private StoredNames() {}

    static String of(Class<?> record) {
        return OF_TYPES.get(record);
    }

    static String of(RecordComponent component) {
        return nameOf(component, component.getName());
    }

    /** The constants of an enum, by their sorted names. */
    static Map<String, Object> constantsOf(Class<?> type) {
        Map<String, String> names = new HashMap<>();
        for (Field field : type.getDeclaredFields()) {
            names.put(field.getName(), nameOf(field, field.getName()));
        }
        Map<String, Object> constants = new TreeMap<>();
        for (Object constant : type.getEnumConstants()) {
            String own = ((Enum<?>) constant).name();
            String name = names.getOrDefault(own, own);
            if (constants.put(name, constant) != null) {
                throw new IllegalArgumentException(
                        type.getSimpleName() + " has two constants with the stored name " + name + "; change one");
            }
        }
        return constants;
    }

    static Set<String> removedFrom(Class<?> record) {
        Removed removed = record.getAnnotation(Removed.class);
        return removed == null ? Set.of() : Set.copyOf(Arrays.asList(removed.value()));
    }

    /** Such an annotation would be ignored silently, so a field that it hides would be stored. */
    static void requireNoJacksonAnnotation(Class<?> type) {
        List<AnnotatedElement> parts = new ArrayList<>(List.of(type));
        parts.addAll(List.of(type.getDeclaredFields()));
        parts.addAll(List.of(type.getDeclaredMethods()));
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            parts.add(constructor);
            parts.addAll(List.of(constructor.getParameters()));
        }
        for (AnnotatedElement part : parts) {
            for (Annotation annotation : part.getDeclaredAnnotations()) {
                String name = annotation.annotationType().getName();
                if (name.startsWith("com.fasterxml.jackson.") || name.startsWith("tools.jackson.")) {
                    throw new IllegalArgumentException(type.getName() + " has @"
                            + annotation.annotationType().getSimpleName()
                            + ", which has no effect on what entities store and send; remove it, and use @StoredAs"
                            + " for a name, or a separate record for your own mapper");
                }
            }
        }
    }

    private static String nameOf(AnnotatedElement element, String own) {
        StoredAs stored = element.getAnnotation(StoredAs.class);
        return stored == null ? own : stored.value();
    }
}
