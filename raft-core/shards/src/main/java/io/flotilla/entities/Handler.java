package io.flotilla.entities;

import io.flotilla.json.JsonCodec;
import io.flotilla.json.JsonCodecException;
import io.flotilla.json.internal.EntityJson;
import java.lang.invoke.MethodType;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One method of an entity that handles a record.
 *
 * @param input the record that it handles
 * @param answerType null unless it has an answer
 */
record Handler(
        Role role,
        Class<?> input,
        Method method,
        @Nullable Type answerType,
        @Nullable JsonCodec<Object> answers) {
    private static final byte[] NULL = {'n', 'u', 'l', 'l'};

    enum Role {
        COMMAND,
        QUERY,
        MESSAGE,
        RETURNED;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Throws {@link IllegalArgumentException} unless the method is a valid handler. */
    static Handler of(Method method, Class<?> state) {
        String name = method.getDeclaringClass().getSimpleName() + "." + method.getName() + "("
                + Arrays.stream(method.getParameterTypes())
                        .map(Class::getSimpleName)
                        .collect(Collectors.joining(", "))
                + ")";
        Type[] parameters = method.getGenericParameterTypes();
        boolean isReturned = parameters.length == 2 && method.getParameterTypes()[0] == Returned.class;
        Type first =
                parameters.length != 2 ? null : isReturned ? argumentOf(parameters[0], Returned.class) : parameters[0];
        if (!(first instanceof Class<?> input)
                || !input.isRecord()
                || rolesOf(input).size() != 1) {
            throw new IllegalArgumentException(
                    name + " must take two arguments. The first is a record that is either a"
                            + " Command, a Query or a Message, or it is Returned<> of such a record. In Kotlin, use a @JvmRecord data class, and not an object");
        }
        Role role = isReturned ? Role.RETURNED : rolesOf(input).get(0);
        Class<?> second = role == Role.QUERY ? View.class : Context.class;
        if (method.getParameterTypes()[1] != second || !state.equals(argumentOf(parameters[1], second))) {
            throw new IllegalArgumentException(name + " must take " + second.getSimpleName() + "<"
                    + state.getSimpleName() + "> as its second argument");
        }
        Type answer = role == Role.COMMAND
                ? argumentOf(input, Command.class)
                : role == Role.QUERY ? argumentOf(input, Query.class) : Void.class;
        if (answer != null && answer.getTypeName().equals("kotlin.Unit")) {
            throw new IllegalArgumentException(
                    input.getSimpleName() + " names the answer Unit; use Command<Void> instead");
        } else if (answer != null && answer.getTypeName().contains("? extends ")) {
            throw new IllegalArgumentException(input.getSimpleName() + " names the answer " + answer.getTypeName()
                    + ", which has a wildcard; name the exact type, in Kotlin with @JvmSuppressWildcards");
        } else if (answer == null || !fits(method.getGenericReturnType(), answer)) {
            throw new IllegalArgumentException(name + " must return "
                    + (answer == null
                            ? "the type that its record names, as in Command<Receipt>"
                            : answer == Void.class ? "void" : answer.getTypeName()));
        } else if (!method.trySetAccessible()) {
            throw new IllegalArgumentException("entities cannot call " + name + "; add \"opens "
                    + method.getDeclaringClass().getPackageName() + "\" to its module");
        }
        return answer == Void.class
                ? new Handler(role, input, method, null, null)
                : new Handler(role, input, method, answer, EntityJson.answers("the answer of " + name, answer));
    }

    static List<Role> rolesOf(Class<?> input) {
        List<Role> roles = new ArrayList<>();
        Map.of(Command.class, Role.COMMAND, Query.class, Role.QUERY, Message.class, Role.MESSAGE)
                .forEach((marker, role) -> {
                    if (marker.isAssignableFrom(input)) {
                        roles.add(role);
                    }
                });
        return roles;
    }

    /** The type argument that a type gives to a generic supertype with one parameter; null if it gives none. */
    static @Nullable Type argumentOf(Type type, Class<?> generic) {
        Class<?> raw = (Class<?>)
                (type instanceof ParameterizedType full
                        ? full.getRawType()
                        : type instanceof Class ? type : Object.class);
        Type[] arguments = type instanceof ParameterizedType full ? full.getActualTypeArguments() : new Type[0];
        if (raw == generic) {
            return arguments.length == 0 ? null : arguments[0];
        }
        List<Type> parents = new ArrayList<>(List.of(raw.getGenericInterfaces()));
        if (raw.getGenericSuperclass() != null) {
            parents.add(raw.getGenericSuperclass());
        }
        for (Type parent : parents) {
            Type found = argumentOf(parent, generic);
            if (found != null) {
                int position = List.<Type>of(raw.getTypeParameters()).indexOf(found);
                return position < 0 ? found : position < arguments.length ? arguments[position] : null;
            }
        }
        return null;
    }

    /** Calls the method, and throws what it throws. */
    @Nullable
    Object call(Entity<?> entity, Object argument, View<?> context) throws Exception {
        try {
            return method.invoke(entity, argument, context);
        } catch (InvocationTargetException e) {
            if (e.getTargetException() instanceof Error error) {
                throw error;
            }
            throw e.getTargetException() instanceof Exception thrown ? thrown : e;
        }
    }

    byte[] encodeAnswer(@Nullable Object answer) {
        return answer == null || answers == null ? NULL : answers.encode(answer);
    }

    /** Throws {@link JsonCodecException}. */
    @Nullable
    Object decodeAnswer(byte[] json) {
        return answers == null || Arrays.equals(json, NULL) ? null : answers.decode(json);
    }

    private static boolean fits(Type returned, Type answer) {
        return returned.equals(answer)
                || (returned instanceof Class<?> plain
                        && answer instanceof Class<?> wanted
                        && wanted.isAssignableFrom(
                                MethodType.methodType(plain).wrap().returnType()));
    }
}
