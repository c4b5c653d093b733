package io.flotilla;

import com.tngtech.archunit.core.domain.JavaClass;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The dependencies of some classes, by name. A nested class counts as its top-level class. */
public final class ClassGraph {
    private final Map<String, Set<String>> uses = new TreeMap<>();

    public ClassGraph(Iterable<JavaClass> classes) {
        for (JavaClass each : classes) {
            Set<String> used = uses.computeIfAbsent(topLevelName(each), name -> new TreeSet<>());
            each.getDirectDependenciesFromSelf().forEach(use -> used.add(topLevelName(use.getTargetClass())));
            used.remove(topLevelName(each));
        }
    }

    /** Includes classes outside the graph, but not their dependencies. */
    public Set<String> reachableFrom(String start) {
        Set<String> reached = new TreeSet<>();
        ArrayDeque<String> pending = new ArrayDeque<>(List.of(start));
        while (!pending.isEmpty()) {
            for (String used : uses.getOrDefault(pending.remove(), Set.of())) {
                if (reached.add(used)) {
                    pending.add(used);
                }
            }
        }
        return reached;
    }

    /** The classes that {@code member} depends on, and that depend on it. */
    public List<String> cycleOf(String member) {
        return reachableFrom(member).stream()
                .filter(name -> reachableFrom(name).contains(member))
                .toList();
    }

    /** The classes that are in any cycle. */
    public List<String> inCycles() {
        return uses.keySet().stream()
                .filter(name -> reachableFrom(name).contains(name))
                .toList();
    }

    private static String topLevelName(JavaClass type) {
        return type.getBaseComponentType().getName().replaceFirst("\\$.*", "");
    }
}
