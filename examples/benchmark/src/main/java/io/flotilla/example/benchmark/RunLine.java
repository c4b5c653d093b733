package io.flotilla.example.benchmark;

import java.util.OptionalDouble;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The JSON result of one run. Keys are matched at any nesting depth. */
record RunLine(String json) {
    /** Which system ran: {@code flotilla} or a peer. */
    String system() {
        return text("system");
    }

    /** False if the run failed, or its replicas differed in the end. */
    boolean isValid() {
        return !json.contains("\"failed\":") && !json.contains("\"replicas_agree\":false");
    }

    /** Returns a number; empty if the key is missing. */
    OptionalDouble number(String key) {
        Matcher matcher = Pattern.compile("\"" + Pattern.quote(key) + "\":\\s*(-?[0-9][0-9.eE+-]*)")
                .matcher(json);
        return matcher.find() ? OptionalDouble.of(Double.parseDouble(matcher.group(1))) : OptionalDouble.empty();
    }

    /** Returns a string; empty if the key is missing. */
    String text(String key) {
        Matcher matcher = Pattern.compile("\"" + Pattern.quote(key) + "\":\\s*\"([^\"]*)\"")
                .matcher(json);
        return matcher.find() ? matcher.group(1) : "";
    }
}
