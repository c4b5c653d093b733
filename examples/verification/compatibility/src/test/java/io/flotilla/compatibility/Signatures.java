package io.flotilla.compatibility;

import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.Collection;
import java.util.Set;
import java.util.SortedSet;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes types as lines of the form {@code type: fact}. Programs may rely on each fact. Facts that begin with {@link
 * #DEMAND} are requirements on the classes that extend or implement the type.
 */
final class Signatures {
    static final String DEMAND = "must ";

    /** The fact that users can write subtypes. */
    static final String OPEN = "open to subtypes";

    /** Versions are constants that exist to change; their values are no promise. */
    private static final String VERSION = "VERSION";

    /** Supertypes that need no line of their own. */
    private static final Set<Class<?>> IMPLIED = Set.of(Object.class, Record.class, Enum.class);

    private final String prefix;
    private final SortedSet<String> lines = new TreeSet<>();

    private Signatures(String prefix) {
        this.prefix = prefix;
    }

    /** The lines of {@code types}, with the members inherited from types whose names begin with {@code prefix}. */
    static SortedSet<String> of(Collection<Class<?>> types, String prefix) {
        Signatures signatures = new Signatures(prefix);
        types.forEach(signatures::read);
        return signatures.lines;
    }

    private void read(Class<?> type) {
        line(type, kind(type) + variables(type.getTypeParameters()));
        for (Class<?> each : Shape.lineage(type, prefix)) {
            supertypes(type, each);
        }
        if (type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                line(type, "permits " + permitted.getName());
            }
        }
        Shape.fields(type, prefix).forEach(field -> field(type, field));
        Shape.constructors(type).forEach(constructor -> constructor(type, constructor));
        Shape.methods(type, prefix).forEach(method -> method(type, method));
        if (Shape.isOpen(type)) {
            line(type, OPEN);
            Shape.abstractMethods(type).forEach(method -> line(type, DEMAND + "implement " + call(method)));
        }
    }

    /** The direct supertypes of one ancestor. The ancestors of third-party types are not part of our API. */
    private void supertypes(Class<?> type, Class<?> part) {
        Stream.concat(Stream.ofNullable(part.getSuperclass()), Stream.of(part.getInterfaces()))
                .filter(each -> Modifier.isPublic(each.getModifiers()) && !IMPLIED.contains(each))
                .forEach(each -> line(type, "is a " + each.getName()));
    }

    private static String kind(Class<?> type) {
        if (type.isInterface()) {
            return type.isAnnotation() ? "annotation" : "interface";
        }
        return type.isEnum() ? "enum" : type.isRecord() ? "record" : "class";
    }

    private void field(Class<?> type, Field field) {
        if (field.isEnumConstant()) {
            line(type, "constant " + field.getName());
            return;
        }
        boolean fixed = Modifier.isFinal(field.getModifiers());
        String modifiers = modifiers(field.getModifiers()) + (fixed ? "final " : "");
        line(type, modifiers + field.getGenericType().getTypeName() + " " + field.getName() + value(field));
    }

    /** Constants are copied into the programs that use them. */
    private static String value(Field field) {
        boolean constant = Modifier.isStatic(field.getModifiers())
                && Modifier.isFinal(field.getModifiers())
                && (field.getType().isPrimitive() || field.getType() == String.class);
        if (!constant || field.getName().equals(VERSION)) {
            return "";
        }
        try {
            field.setAccessible(true);
            return " = " + String.valueOf(field.get(null)).replace("\n", "\\n");
        } catch (IllegalAccessException e) {
            throw new AssertionError("constant that cannot be read: " + field, e);
        }
    }

    private void constructor(Class<?> type, Constructor<?> constructor) {
        String rest = parameters(constructor) + checked(constructor);
        if (Shape.isOpen(type)) {
            line(type, "super" + rest);
        }
        if (Modifier.isPublic(constructor.getModifiers()) && !Modifier.isAbstract(type.getModifiers())) {
            line(type, "new" + rest);
        }
    }

    private void method(Class<?> type, Method method) {
        String returned = method.getGenericReturnType().getTypeName();
        String variables = variables(method.getTypeParameters());
        line(
                type,
                modifiers(method.getModifiers())
                        + (variables.isEmpty() ? "" : variables + " ")
                        + returned
                        + " "
                        + call(method)
                        + checked(method));
        boolean fixed = Modifier.isFinal(method.getModifiers()) && !Modifier.isStatic(method.getModifiers());
        if (fixed && Shape.isOpen(type)) {
            line(type, DEMAND + "not override " + call(method));
        }
    }

    private static String modifiers(int modifiers) {
        return (Modifier.isProtected(modifiers) ? "protected " : "") + (Modifier.isStatic(modifiers) ? "static " : "");
    }

    private static String call(Method method) {
        return method.getName() + parameters(method);
    }

    private static String parameters(Executable member) {
        StringJoiner names = new StringJoiner(", ", "(", ")");
        for (Type parameter : member.getGenericParameterTypes()) {
            names.add(parameter.getTypeName());
        }
        String text = names.toString();
        return member.isVarArgs() ? text.substring(0, text.length() - "[])".length()) + "...)" : text;
    }

    private static String checked(Executable member) {
        String names = Stream.of(member.getExceptionTypes())
                .filter(type -> !RuntimeException.class.isAssignableFrom(type) && !Error.class.isAssignableFrom(type))
                .map(Class::getName)
                .sorted()
                .collect(Collectors.joining(", "));
        return names.isEmpty() ? "" : " throws " + names;
    }

    private static String variables(TypeVariable<?>[] variables) {
        if (variables.length == 0) {
            return "";
        }
        return Stream.of(variables)
                .map(variable -> variable.getName() + " extends "
                        + Stream.of(variable.getBounds()).map(Type::getTypeName).collect(Collectors.joining(" & ")))
                .collect(Collectors.joining(", ", "<", ">"));
    }

    private void line(Class<?> type, String fact) {
        lines.add(type.getName() + ": " + fact);
    }
}
