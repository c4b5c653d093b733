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
    private final List<String> wrong = new ArrayList<>();
    private final Map<String, Object> figures = new LinkedHashMap<>();

    void wrong(String what) {
        wrong.add(what);
    }

    /** Adds an exception as a failure. A file system error includes its type, because its message is only a path. */
    void wrong(Exception e) {
        String message = e.getMessage();
        wrong(message == null || e instanceof FileSystemException ? e.toString() : message);
    }

    /** Adds a field to the final line. Fields keep their order. */
    void figure(String name, Object value) {
        figures.put(name, value);
    }

    boolean isGood() {
        return wrong.isEmpty();
    }

    /** Returns all failures; empty if there are none. */
    String words() {
        return String.join("; ", wrong);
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
            line.put("wrong", words());
        }
        if (kept != null) {
            line.put("kept", kept.toString());
        }
        line.putAll(figures);
        return line;
    }
}
