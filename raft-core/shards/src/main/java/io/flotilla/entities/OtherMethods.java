package io.flotilla.entities;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Examines the methods of an entity that look like handlers, but are not named {@code on}. It refuses none, because
 * such a method may have another purpose.
 */
final class OtherMethods {
    private static final Logger LOG = LoggerFactory.getLogger(Entities.class);

    private OtherMethods() {}

    /**
     * Returns the handlers of returned messages among them, and warns of the rest.
     *
     * @param classes the entity and its superclasses, in that order
     * @param inputs the records that have an {@code on}; likewise {@code returned}
     */
    static List<Handler> find(List<Class<?>> classes, Class<?> state, Set<Class<?>> inputs, Set<Class<?>> returned) {
        // By the record, and then by the name, so that a method hides the one that it overrides.
        Map<Class<?>, Map<String, Handler>> found = new LinkedHashMap<>();
        for (Method method :
                classes.stream().flatMap(OtherMethods::lookalikesOf).toList()) {
            Class<?> first = method.getParameterTypes()[0];
            if (first != Returned.class) {
                // Any other method for a handled record is a helper of that handler.
                if (!inputs.contains(first) || method.getName().startsWith("on")) {
                    warn(method, "only a method with the name on handles " + first.getSimpleName());
                }
                continue;
            }
            try {
                Handler handler = Handler.of(method, state);
                found.computeIfAbsent(handler.input(), any -> new LinkedHashMap<>())
                        .putIfAbsent(method.getName(), handler);
            } catch (IllegalArgumentException e) {
                warn(method, String.valueOf(e.getMessage()));
            }
        }
        List<Handler> handlers = new ArrayList<>();
        found.forEach((input, byName) -> {
            if (byName.size() == 1 && !returned.contains(input)) {
                handlers.addAll(byName.values());
            } else {
                byName.values()
                        .forEach(each -> warn(
                                each.method(),
                                "another method takes Returned<" + input.getSimpleName() + "> too; keep one"));
            }
        });
        return handlers;
    }

    private static Stream<Method> lookalikesOf(Class<?> declaring) {
        return Stream.of(declaring.getDeclaredMethods())
                .filter(method ->
                        !method.isSynthetic() && !method.getName().equals("on") && method.getParameterCount() == 2)
                .filter(method -> View.class.isAssignableFrom(method.getParameterTypes()[1]))
                .filter(method -> isInput(method.getParameterTypes()[0]))
                .sorted(Comparator.comparing(Method::toString));
    }

    private static boolean isInput(Class<?> type) {
        return type == Returned.class
                || (type.isRecord() && !Handler.rolesOf(type).isEmpty());
    }

    private static void warn(Method method, String reason) {
        LOG.warn(
                "{}.{} looks like a handler, but the library never calls it: {}",
                method.getDeclaringClass().getName(),
                method.getName(),
                reason);
    }
}
