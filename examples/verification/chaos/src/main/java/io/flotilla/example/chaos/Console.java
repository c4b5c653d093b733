package io.flotilla.example.chaos;

import io.flotilla.example.kv.api.Json;
import java.io.PrintStream;
import java.util.Map;

/** The output of a run: text lines, then one final JSON object. Later output is dropped. Thread safe. */
final class Console {
    private final PrintStream out;
    private boolean ended;

    Console(PrintStream out) {
        this.out = out;
    }

    synchronized void print(String text) {
        if (!ended) {
            out.println(text);
        }
    }

    /** Prints the final line. Only the first call has an effect, because an interrupted run may end in two threads. */
    synchronized void end(Map<String, Object> figures) {
        if (!ended) {
            ended = true;
            out.println(Json.write(figures));
            out.flush();
        }
    }
}
