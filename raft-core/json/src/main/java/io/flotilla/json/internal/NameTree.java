package io.flotilla.json.internal;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The fields, records and constants within a type, each named by its whole path. Two builds give one thing the same
 * name, so one can tell what the other has written. Immutable once built, and thread safe.
 */
public final class NameTree {
    private final String path;
    /** The fields of a record, or the records of a sealed interface. */
    private final Map<String, NameTree> children = new HashMap<>();

    private Set<String> removed = Set.of();
    private Set<String> constants = Set.of();
    /** Of a list, a set or a map. */
    private @Nullable NameTree values;
    /** Of a map. */
    private @Nullable NameTree keys;

    /** Collects the names of a build. */
    public record Names(Collection<String> present, Collection<String> removed) {}

    private NameTree(String path) {
        this.path = path;
    }

    /** @param names gets all names within the type */
    public static NameTree of(String path, Type type, Names names) {
        return of(path, type, names, new HashMap<>());
    }

    /** As {@link #of}, for JSON that names one of these records, as in {@code {"Pay":{}}}. */
    public static NameTree ofChoice(String path, Collection<Class<?>> records, Names names) {
        NameTree choice = new NameTree(path);
        records.forEach(each -> choice.addRecords(each, names, new HashMap<>()));
        return choice;
    }

    /** Returns the names in the JSON that this build neither has nor has removed. It ignores malformed JSON. */
    public Set<String> unknownIn(byte[] json) {
        Set<String> unknown = new TreeSet<>();
        try (JsonParser in = Parsers.of(RowJson.FACTORY, json)) {
            in.nextToken();
            walk(in, unknown);
        } catch (IOException e) {
            // decoding it gives the error
        }
        return unknown;
    }

    private void walk(JsonParser in, Set<String> unknown) throws IOException {
        JsonToken token = in.currentToken();
        if (token == JsonToken.START_OBJECT) {
            for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
                in.nextToken();
                walkField(name, in, unknown);
            }
        } else if (token == JsonToken.START_ARRAY && values != null) {
            while (in.nextToken() != JsonToken.END_ARRAY) {
                values.walk(in, unknown);
            }
        } else if (token == JsonToken.VALUE_STRING && !constants.isEmpty()) {
            checkConstant(in.getText(), unknown);
        } else {
            in.skipChildren();
        }
    }

    private void walkField(String name, JsonParser in, Set<String> unknown) throws IOException {
        NameTree child = keys != null ? values : children.get(name);
        if (keys != null) {
            keys.checkConstant(name, unknown);
        }
        if (child != null) {
            child.walk(in, unknown);
            return;
        }
        if (!removed.contains(name) && !name.equals(EntityJson.TYPE)) {
            unknown.add(path + "." + name);
        }
        in.skipChildren();
    }

    private void checkConstant(String text, Set<String> unknown) {
        if (!constants.isEmpty() && !constants.contains(text)) {
            unknown.add(path + "." + text);
        }
    }

    /** @param enclosing the types around this one, because a record can contain itself */
    private static NameTree of(String path, Type type, Names names, Map<Type, NameTree> enclosing) {
        names.present.add(path);
        NameTree tree = enclosing.get(type);
        if (tree != null) {
            return tree;
        } else if (type instanceof ParameterizedType generic && generic.getRawType() == Optional.class) {
            return of(path, generic.getActualTypeArguments()[0], names, enclosing);
        }
        tree = new NameTree(path);
        enclosing.put(type, tree);
        tree.fill(type, names, enclosing);
        enclosing.remove(type);
        return tree;
    }

    private void fill(Type type, Names names, Map<Type, NameTree> enclosing) {
        if (type instanceof ParameterizedType generic) {
            Type[] arguments = generic.getActualTypeArguments();
            keys = arguments.length == 2 ? of(path + "{key}", arguments[0], names, enclosing) : null;
            values = of(path + "[]", arguments[arguments.length - 1], names, enclosing);
        } else if (type instanceof Class<?> record && record.isRecord()) {
            for (RecordComponent component : record.getRecordComponents()) {
                String name = StoredNames.of(component);
                children.put(name, of(path + "." + name, component.getGenericType(), names, enclosing));
            }
            removed = StoredNames.removedFrom(record);
            removed.forEach(name -> names.removed.add(path + "." + name));
        } else if (type instanceof Class<?> plain && plain.isEnum()) {
            constants = StoredNames.constantsOf(plain).keySet();
            constants.forEach(name -> names.present.add(path + "." + name));
        } else if (type instanceof Class<?> plain && plain.isSealed()) {
            addRecords(plain, names, enclosing);
        }
    }

    private void addRecords(Class<?> type, Names names, Map<Type, NameTree> enclosing) {
        if (type.isRecord()) {
            children.put(StoredNames.of(type), of(path + "." + StoredNames.of(type), type, names, enclosing));
        } else if (type.isInterface()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                addRecords(permitted, names, enclosing);
            }
        }
    }
}
