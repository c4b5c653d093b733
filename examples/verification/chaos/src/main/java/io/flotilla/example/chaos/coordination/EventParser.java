package io.flotilla.example.chaos.coordination;

import static java.util.Objects.requireNonNull;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Assembles server-sent events into bursts. Events after the last id are discarded. */
final class EventParser {
    private final WatchedCopy copy;
    private final Findings findings;
    private final List<Change> burst = new ArrayList<>();
    private final Map<String, String> fields = new HashMap<>();

    EventParser(WatchedCopy copy, Findings findings) {
        this.copy = copy;
        this.findings = findings;
    }

    /** Returns the body of an error event if this line completes one, and otherwise null. */
    @Nullable
    JsonObject accept(String line) {
        if (!line.isEmpty()) {
            String[] field = line.split(": ", 2);
            fields.put(field[0], field[field.length - 1]);
            return null;
        }
        String type = fields.remove("event");
        if (type != null) {
            JsonObject data = JsonParser.parseString(requireNonNull(fields.remove("data")))
                    .getAsJsonObject();
            if (type.equals("error")) {
                return data;
            }
            JsonElement value = data.get("value");
            if (!type.equals(value.isJsonNull() ? "delete" : "put")) {
                findings.fail(copy.name() + " got an event of the wrong type, " + type + ": " + data);
            }
            burst.add(new Change(
                    data.get("key").getAsString(),
                    value.isJsonNull() ? null : value.getAsString(),
                    data.get("revision").getAsLong()));
        }
        String id = fields.remove("id");
        if (id != null) {
            copy.apply(burst, id);
            burst.clear();
        }
        return null;
    }
}
