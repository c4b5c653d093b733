package io.flotilla.example.chaos;

import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The result of a run so far. It passes until a failure is added. Used by one thread. */
final class Verdict {
    private final List<String> failures = new ArrayList<>();
    private final Map<String, Object> fields = new LinkedHashMap<>();

    void addFailure(String what) {
        failures.add(what);
    }

    /** Adds an exception as a failure. A file system error includes its type, because its message is only a path. */
    void addFailure(Exception e) {
        String message = e.getMessage();
        addFailure(message == null || e instanceof FileSystemException ? e.toString() : message);
    }

    /** Adds a field to the final line. Fields keep their order. */
    void put(String name, Object value) {
        fields.put(name, value);
    }

    boolean isGood() {
        return failures.isEmpty();
    }

    /** Returns all failures; empty if there are none. */
    String describe() {
        return String.join("; ", failures);
    }

    /**
     * Returns the fields of the final line.
     *
     * @param kept the directory with the evidence of a failed run; null if nothing is kept
     */
    Map<String, Object> lastLine(@Nullable Path kept) {
        Map<String, Object> line = new LinkedHashMap<>();
        line.put("good", isGood());
        if (!isGood()) {
            line.put("wrong", describe());
        }
        if (kept != null) {
            line.put("kept", kept.toString());
        }
        line.putAll(fields);
        return line;
    }
}
