package io.flotilla.example.kv.api;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.flotilla.placement.PlacementConfig;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Compares two configurations for the audit log. Thread safe. */
public final class ConfigChanges {
    private static final int MAX_LISTED = 100;
    private static final Gson GSON = new Gson();

    /** The old and the new value of a field; null where it is absent. */
    private record Change(
            @Nullable JsonElement from, @Nullable JsonElement to) {}

    private ConfigChanges() {}

    /**
     * Returns the fields that differ, by their path in the {@link ConfigDocument}, such as {@code nodes.n1.zone}. After
     * 100 fields, the entry {@code omitted} counts the rest.
     */
    public static Map<String, Object> between(PlacementConfig before, PlacementConfig after) {
        Map<String, JsonElement> from = flatten(before);
        Map<String, JsonElement> to = flatten(after);
        Set<String> paths = new LinkedHashSet<>(from.keySet());
        paths.addAll(to.keySet());
        paths.removeIf(path -> Objects.equals(from.get(path), to.get(path)));
        Map<String, Object> changes = new LinkedHashMap<>();
        paths.stream().limit(MAX_LISTED).forEach(path -> changes.put(path, new Change(from.get(path), to.get(path))));
        if (paths.size() > MAX_LISTED) {
            changes.put("omitted", paths.size() - MAX_LISTED);
        }
        return changes;
    }

    private static Map<String, JsonElement> flatten(PlacementConfig config) {
        Map<String, JsonElement> fields = new LinkedHashMap<>();
        flatten("", GSON.toJsonTree(ConfigDocument.fields(config)), fields);
        return fields;
    }

    private static void flatten(String path, JsonElement value, Map<String, JsonElement> fields) {
        if (value instanceof JsonObject object) {
            object.asMap().forEach((name, each) -> flatten(path.isEmpty() ? name : path + "." + name, each, fields));
        } else {
            fields.put(path, value);
        }
    }
}
