package io.flotilla.example.benchmark.orders;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** The provider's view of its calls: a file to which the servers of one machine append each start and end. */
record CallLog(Path file) {
    private static final String START = "start";

    void onStart(String id, String event) throws IOException {
        append(START + " " + id + " " + event);
    }

    void onEnd(String id, String event) throws IOException {
        append("end " + id + " " + event);
    }

    /** Returns the figures as fields of JSON. */
    String summarize() throws IOException {
        Map<String, Integer> running = new HashMap<>();
        Set<String> overlapped = new HashSet<>();
        Set<String> events = new HashSet<>();
        int repeated = 0;
        for (String line : Files.readAllLines(file)) {
            String[] words = line.split(" ", -1);
            boolean starts = words[0].equals(START);
            if (running.merge(words[1], starts ? 1 : -1, Integer::sum) > 1) {
                overlapped.add(words[1]);
            }
            repeated += starts && !events.add(words[2]) ? 1 : 0;
        }
        return "\"events\":" + events.size() + ",\"repeated_calls\":" + repeated + ",\"ids_with_two_calls_at_once\":"
                + overlapped.size();
    }

    private void append(String line) throws IOException {
        Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
