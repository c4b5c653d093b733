package io.flotilla.entities;

import io.flotilla.json.internal.EntityJson;
import io.flotilla.json.internal.NameTree;
import io.flotilla.shards.recording.BuildNames;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/** The names that this build knows of one kind, and the search for others in its JSON. Immutable. */
final class KindNames {
    final BuildNames all;
    final NameTree state;
    final NameTree inputs;

    private final String kind;
    private final Map<String, NameTree> rows = new HashMap<>();
    private final Map<String, NameTree> events = new HashMap<>();

    KindNames(
            String kind,
            Class<?> stateType,
            Collection<Rows<?>> collections,
            Collection<Handler> handlers,
            Collection<Class<?>> eventTypes) {
        this.kind = kind;
        Set<String> removed = new TreeSet<>();
        Set<String> stored = new TreeSet<>();
        Set<String> sent = new TreeSet<>(Set.of(kind));
        NameTree.Names ofStored = new NameTree.Names(stored, removed);
        NameTree.Names ofSent = new NameTree.Names(sent, removed);
        state = NameTree.of(BuildNames.root(kind + " state"), stateType, ofStored);
        for (Rows<?> each : collections) {
            rows.put(each.name, NameTree.of(BuildNames.root(kind + " rows " + each.name), each.type, ofStored));
        }
        inputs = NameTree.ofChoice(
                BuildNames.root(kind + " input"),
                handlers.stream().<Class<?>>map(Handler::input).toList(),
                ofSent);
        for (Class<?> each : eventTypes) {
            events.put(EntityJson.nameOf(each), NameTree.of(pathOfEvent(EntityJson.nameOf(each)), each, ofSent));
        }
        Set<String> answers = new TreeSet<>();
        for (Handler each : handlers) {
            NameTree.of(
                    BuildNames.root(kind + " answer " + EntityJson.nameOf(each.input())),
                    Objects.requireNonNullElse(each.answerType(), Void.class),
                    new NameTree.Names(answers, removed));
        }
        all = new BuildNames(stored, sent, removed, answers);
    }

    Set<String> unknownInRow(Rows<?> collection, byte[] json) {
        NameTree tree = rows.get(collection.name);
        return tree == null ? Set.of() : tree.unknownIn(json);
    }

    boolean declaresEvent(String name) {
        return events.containsKey(name);
    }

    Set<String> unknownInEvent(String name, byte[] json) {
        NameTree tree = events.get(name);
        return tree == null ? Set.of(pathOfEvent(name)) : tree.unknownIn(json);
    }

    private String pathOfEvent(String name) {
        return BuildNames.root(kind + " event " + name);
    }
}
