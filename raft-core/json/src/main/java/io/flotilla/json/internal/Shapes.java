package io.flotilla.json.internal;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Lists what a type stores: one line for each path, with the kind of its value. Only stored names appear. */
final class Shapes {
    private final Collection<String> lines;
    /** The types around the current path, because a record can contain itself. */
    private final Set<Class<?>> enclosing = new HashSet<>();

    private final Set<Class<?>> met = new HashSet<>();

    Shapes(Collection<String> lines) {
        this.lines = lines;
    }

    void add(String path, Type type) {
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            if (generic.getRawType() == Optional.class) {
                add(path, arguments[0]);
            } else if (generic.getRawType() == Map.class) {
                add(path + "{key}", arguments[0]);
                add(path + "{}", arguments[1]);
            } else {
                if (generic.getRawType() == List.class) {
                    lines.add(path + ": list"); // a set would drop the duplicates and the order
                }
                add(path + "[]", arguments[0]);
            }
        } else if (type instanceof Class<?> plain && enclosing.add(plain)) {
            addClass(path, plain);
            enclosing.remove(plain);
        } else {
            lines.add(path + ": recursive");
        }
    }

    /** Adds the path of each field within a value that does not have its default. */
    void addWritten(String path, Type type, Object value, Bindings bindings) {
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            Type last = arguments[arguments.length - 1];
            switch (value) {
                case Optional<?> one -> one.ifPresent(each -> addWritten(path, last, each, bindings));
                case Map<?, ?> map -> map.values().forEach(each -> addWritten(path + "{}", last, each, bindings));
                default -> ((Collection<?>) value).forEach(each -> addWritten(path + "[]", last, each, bindings));
            }
        } else if (value instanceof Record) {
            String own = type.equals(value.getClass()) ? path : path + "." + StoredNames.of(value.getClass());
            for (RecordComponent component : value.getClass().getRecordComponents()) {
                String name = StoredNames.of(component);
                Object written = bindings.ofRecord(value.getClass()).writtenValue(value, name);
                if (written != null) {
                    lines.add(own + "." + name);
                    addWritten(own + "." + name, component.getGenericType(), written, bindings);
                }
            }
        }
    }

    boolean hasMet(Class<?> type) {
        return met.contains(type);
    }

    private void addClass(String path, Class<?> type) {
        met.add(type);
        if (type.isRecord()) {
            lines.add(path + ": record");
            for (RecordComponent component : type.getRecordComponents()) {
                add(path + "." + StoredNames.of(component), component.getGenericType());
            }
            StoredNames.removedFrom(type).forEach(name -> lines.add(path + "." + name + ": removed"));
        } else if (type.isEnum()) {
            StoredNames.constantsOf(type).keySet().forEach(name -> lines.add(path + ": constant " + name));
        } else if (type.isInterface() && type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                add(permitted.isRecord() ? path + "." + StoredNames.of(permitted) : path, permitted);
            }
        } else {
            lines.add(path + ": " + type.getSimpleName());
        }
    }
}
