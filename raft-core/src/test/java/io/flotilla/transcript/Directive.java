package io.flotilla.transcript;

import static java.util.Map.entry;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One line of a scenario: a command, then numbers or words, and {@code key=value} pairs, whose values may be lists in
 * brackets. Invalid input causes an {@link IllegalArgumentException} with the column and the expected text.
 */
record Directive(String line, String command, List<String> words, Map<String, String> options) {
    private static final Set<String> NONE = Set.of();
    private static final Set<String> MESSAGES = Set.of("from", "to", "type", "count");

    /** Every directive with the options that it takes. */
    private static final Map<String, Set<String>> OPTIONS = Map.ofEntries(
            entry(
                    "add-nodes",
                    Set.of(
                            "voters",
                            "learners",
                            "prevote",
                            "checkquorum",
                            "inflight",
                            "message-bytes",
                            "cached-bytes",
                            "invariants")),
            entry("join", NONE),
            entry("members", NONE),
            entry("reconfigure", Set.of("voters", "learners")),
            entry("offer", NONE),
            entry("install", NONE),
            entry("disk", Set.of("terms", "term", "vote", "commit")),
            entry("deliver", MESSAGES),
            entry("drop", MESSAGES),
            entry("advance", Set.of("ms")),
            entry("inject", Set.of("from", "term", "prev", "commit", "terms")),
            entry("cut", NONE),
            entry("heal", NONE),
            entry("stabilize", Set.of("quiet")),
            entry("status", NONE),
            entry("log", NONE),
            entry("campaign", NONE),
            entry("propose", NONE),
            entry("read", NONE),
            entry("transfer", NONE),
            entry("unreachable", NONE),
            entry("compact", NONE),
            entry("heartbeat", NONE),
            entry("commit-due", NONE),
            entry("durable", NONE),
            entry("range", NONE),
            entry("apply", NONE),
            entry("restart", NONE),
            entry("writes", NONE));

    static Directive parse(String line) {
        List<String> words = new ArrayList<>();
        Map<String, String> options = new TreeMap<>();
        String[] parts = line.trim().split("\\s+", -1);
        Directive directive = new Directive(line, parts[0], words, options);
        Set<String> taken = OPTIONS.get(parts[0]);
        if (taken == null) {
            throw directive.bad(parts[0], "expected a directive, found \"" + parts[0] + "\"");
        }
        for (int i = 1; i < parts.length; i++) {
            int equals = parts[i].indexOf('=');
            if (equals < 0) {
                words.add(parts[i]);
                continue;
            }
            String key = parts[i].substring(0, equals);
            if (!taken.contains(key)) {
                String expected = taken.isEmpty() ? "no option" : "one of " + new TreeSet<>(taken);
                throw directive.bad(key + "=", "expected " + expected + ", found \"" + key + "\"");
            }
            options.put(key, parts[i].substring(equals + 1));
        }
        return directive;
    }

    /** An error in this line, at the column where {@code part} begins, or after its end if it has no such part. */
    IllegalArgumentException bad(String part, String message) {
        // Not within another word: "ms=" is no part of "terms=".
        Matcher found = Pattern.compile("(?<![\\w-])" + Pattern.quote(part)).matcher(line);
        int at = !part.isEmpty() && found.find() ? found.start() : line.length();
        return new IllegalArgumentException("column " + (at + 1) + ": " + message);
    }

    /** The number that {@code word} stands for, a part of this line. */
    long numberOf(String word) {
        try {
            return Long.parseLong(word);
        } catch (NumberFormatException e) {
            throw bad(word, "expected a number, found \"" + word + "\"");
        }
    }

    /** The first word, as the id of a node. */
    long id() {
        return number(0);
    }

    long number(int word) {
        if (word >= words.size()) {
            throw bad("", "expected a number");
        }
        return numberOf(words.get(word));
    }

    long option(String key, long otherwise) {
        String value = options.get(key);
        return value == null ? otherwise : numberOf(value);
    }

    boolean flag(String key, boolean otherwise) {
        String value = options.get(key);
        if (value != null && !value.equals("true") && !value.equals("false")) {
            throw bad(key + "=", "expected " + key + "=true or =false, found \"" + value + "\"");
        }
        return value == null ? otherwise : Boolean.parseBoolean(value);
    }

    /** The numbers of {@code key=(a,b,c)}; {@code a*3} stands for three times a. */
    long[] list(String key) {
        String value = options.getOrDefault(key, "()");
        String inner = value.replace("(", "").replace(")", "");
        List<Long> numbers = new ArrayList<>();
        for (String part : inner.isEmpty() ? new String[0] : inner.split(",", -1)) {
            int star = part.indexOf('*');
            long times = star < 0 ? 1 : numberOf(part.substring(star + 1));
            for (long i = 0; i < times; i++) {
                numbers.add(numberOf(star < 0 ? part : part.substring(0, star)));
            }
        }
        return numbers.stream().mapToLong(Long::longValue).toArray();
    }
}
