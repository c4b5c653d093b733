package io.flotilla.json.internal;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Finds the binding of a type and of all types within it, or refuses the type. Used by one thread. */
public final class Bindings {
    /** Includes the records whose components are still being resolved, because a record can contain itself. */
    private final Map<Class<?>, RecordBinding> records = new HashMap<>();

    final Rules rules;

    Bindings(Rules rules) {
        this.rules = rules;
    }

    public static Binding of(Class<?> type, Rules rules) {
        return new Bindings(rules).resolve(type, type.getSimpleName());
    }

    /** Only a component can be an {@code Optional}, because only a field can be missing. */
    Binding ofComponent(RecordComponent component) {
        String owner = component.getDeclaringRecord().getSimpleName() + "." + component.getName();
        return component.getGenericType() instanceof ParameterizedType generic && generic.getRawType() == Optional.class
                ? new Containers.OptionalOf(resolve(generic.getActualTypeArguments()[0], owner))
                : resolve(component.getGenericType(), owner);
    }

    Binding resolve(Type type, String owner) {
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            if (generic.getRawType() == List.class) {
                return new Containers.ListOf(resolve(arguments[0], owner));
            } else if (generic.getRawType() == Set.class) {
                return new Containers.SetOf(
                        keyOf(arguments[0], owner), resolve(arguments[0], owner), rules.isForEntities());
            } else if (generic.getRawType() == Map.class) {
                return new Containers.MapOf(keyOf(arguments[0], owner), resolve(arguments[1], owner));
            }
        } else if (type instanceof Class<?> plain) {
            if (rules.isForEntities() && (plain.isRecord() || plain.isEnum() || plain.isSealed())) {
                StoredNames.requireNoJacksonAnnotation(plain);
            }
            Binding scalar = Scalars.of(plain, rules);
            if (scalar != null) {
                return scalar;
            } else if (plain.isRecord()) {
                return ofRecord(plain);
            } else if (plain.isInterface() && plain.isSealed()) {
                SortedMap<String, RecordBinding> byName = new TreeMap<>();
                addRecordsOf(plain, byName, owner);
                return new SealedBinding(byName, rules.isForEntities());
            }
        }
        throw new IllegalArgumentException(owner + ": JSON does not support " + type.getTypeName()
                + "; use a record without type parameters, a sealed interface of records, or a type that JsonCodecs"
                + " lists");
    }

    /** The binding of several records that need no common interface. */
    Binding ofRecords(Collection<Class<?>> types, String owner) {
        SortedMap<String, RecordBinding> byName = new TreeMap<>();
        types.forEach(type -> addRecord(type, byName, owner));
        return new SealedBinding(byName, rules.isForEntities());
    }

    RecordBinding ofRecord(Class<?> type) {
        if (!type.isRecord()) {
            throw new IllegalArgumentException(type.getName() + " must be a record");
        }
        RecordBinding known = records.get(type);
        return known != null ? known : new RecordBinding(type, this);
    }

    /** A record's binding calls this before it resolves its components. */
    void register(Class<?> type, RecordBinding binding) {
        records.put(type, binding);
    }

    private void addRecordsOf(Class<?> sealed, Map<String, RecordBinding> byName, String owner) {
        for (Class<?> permitted : sealed.getPermittedSubclasses()) {
            if (permitted.isInterface() && permitted.isSealed()) {
                addRecordsOf(permitted, byName, owner);
            } else if (!permitted.isRecord()) {
                throw new IllegalArgumentException(owner + ": " + sealed.getSimpleName() + " permits "
                        + permitted.getName() + "; make that a record or a sealed interface");
            } else {
                addRecord(permitted, byName, owner);
            }
        }
    }

    private void addRecord(Class<?> type, Map<String, RecordBinding> byName, String owner) {
        RecordBinding other = byName.put(StoredNames.of(type), ofRecord(type));
        if (other != null && other.type() != type) {
            throw new IllegalArgumentException(owner + ": " + type.getName() + " and "
                    + other.type().getName() + " have the same name in JSON; rename one");
        }
    }

    private Scalars.Key keyOf(Type type, String owner) {
        Scalars.Key key = type instanceof Class<?> plain ? Scalars.keyOf(plain, rules) : null;
        if (key == null) {
            throw new IllegalArgumentException(owner + ": JSON cannot sort a set or a map by " + type.getTypeName()
                    + "; use a List, or String, an enum, Integer, Long, UUID, Instant or LocalDate");
        }
        return key;
    }
}
