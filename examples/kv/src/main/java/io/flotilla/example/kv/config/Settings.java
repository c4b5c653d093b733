package io.flotilla.example.kv.config;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.Durations;
import io.flotilla.server.settings.TextFile;
import io.flotilla.server.settings.UnrenderedSetting;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Raw settings from a properties file and overriding {@code --name=value} flags. Collects validation errors. */
public final class Settings {
    /** Allows the escapes that {@link Properties#store} writes, and a continued line. */
    private static final Pattern TOKEN_WITH_LOST_BACKSLASH =
            Pattern.compile("(?m)^\\h*auth\\.token(?:[^\\\\\\r\\n]++|\\\\[\\\\:=#!])*+\\\\.");

    static final String COMMENT_REMEDY = "put the comment on a line of its own";

    /** The start of a comment after a value. A properties file has none, so it becomes part of the value. */
    private static final Pattern COMMENT = Pattern.compile("\\s#");

    private final Map<String, String> values = new TreeMap<>();

    /** The values of the file that the environment has replaced. */
    private final Map<String, String> overridden = new TreeMap<>();

    private final Set<String> known;
    private final List<String> problems;
    private final Set<String> flags = new HashSet<>();
    private final Set<String> emptyInFile = new HashSet<>();
    private final Set<String> emptySecurityVariables = new TreeSet<>();
    private boolean isRead = true;

    /**
     * Reads the arguments: at most one properties file and any flags. A flag without a value means {@code true}.
     *
     * @param known the names that are allowed
     * @param problems receives the validation errors
     */
    public Settings(List<String> arguments, Set<String> known, List<String> problems) {
        this(arguments, Map.of(), known, problems);
    }

    /**
     * Reads the arguments and the environment. Variables such as FLOTILLA_HOST_ID override the file, and flags override
     * both.
     */
    Settings(List<String> arguments, Map<String, String> environment, Set<String> known, List<String> problems) {
        this.known = known;
        this.problems = problems;
        readArguments(arguments);
        readEnvironment(environment);
        values.forEach(
                (name, value) -> findUnrendered(name, value).ifPresent(problem -> problems.add(name + ": " + problem)));
    }

    private void readArguments(List<String> arguments) {
        boolean fileSeen = false;
        for (int i = 0; i < arguments.size(); i++) {
            String argument = arguments.get(i);
            if (!argument.startsWith("--")) {
                if (i > 0 && arguments.get(i - 1).matches("--[^=]*token")) {
                    // The argument is a secret. Do not treat it as a file name, which an error would print.
                    problems.add("flag " + arguments.get(i - 1) + " needs an equals sign before its value");
                } else if (i > 0 && isUnknownSwitch(arguments.get(i - 1))) {
                    // The unknown flag is reported below. Omit its value from the error: it may be a token.
                    isRead = false;
                } else if (fileSeen) {
                    problems.add(
                            "\"" + argument + "\" is a second file; give one properties file and flags --name=value");
                } else {
                    fileSeen = true;
                    readFile(argument);
                }
            }
        }

        for (String argument : arguments) {
            if (argument.startsWith("--")) {
                int equals = argument.indexOf('=');
                String name = equals < 0 ? argument.substring(2) : argument.substring(2, equals);
                if (!flags.add(name)) {
                    problems.add("flag --" + name + " is given more than once");
                }
                put("flag --" + name, name, equals < 0 ? "true" : argument.substring(equals + 1));
            }
        }
    }

    private void readEnvironment(Map<String, String> environment) {
        // Other FLOTILLA_ variables are ignored: Kubernetes sets some for a service named flotilla.
        for (String name : known) {
            String value = environment.get(variableOf(name));
            if (value == null || flags.contains(name)) {
                continue;
            }
            // Deployment templates turn unset variables into empty ones, which must not turn access control off.
            if (unquote(value).isEmpty() && NodeRecord.SECURITY.contains(name)) {
                emptySecurityVariables.add(name);
            } else {
                String inFile = values.put(name, unquote(value));
                if (inFile != null && !inFile.isEmpty()) {
                    overridden.put(name, inFile);
                }
            }
        }
    }

    private static String variableOf(String name) {
        return "FLOTILLA_" + name.toUpperCase(Locale.ROOT).replace('.', '_');
    }

    /** Reports each empty security variable whose setting has no value from the file or the last start. */
    void checkEmptySecurityVariables() {
        for (String name : emptySecurityVariables) {
            if (!values.containsKey(name)) {
                UnrenderedSetting.problem("").ifPresent(problem -> problems.add(variableOf(name) + ": " + problem));
            }
        }
    }

    /** An empty flag turns a setting off. An empty line of the file would do that by accident. */
    private Optional<String> findUnrendered(String name, String value) {
        if (name.equals("auth.token")) {
            return Secrets.findUnrendered(value);
        }
        if (value.isEmpty() && (flags.contains(name) || !emptyInFile.contains(name))) {
            return Optional.empty();
        }
        return name.equals("data.dir")
                ? UnrenderedSetting.problemOfDirectory(value, Path.of(""))
                : UnrenderedSetting.problem(value);
    }

    /** Returns the file's value of a setting if the environment has replaced it, and otherwise null. */
    @Nullable
    String overriddenInFile(String name) {
        return overridden.get(name);
    }

    /** The settings that seem to end with a comment. */
    List<String> namesWithComments() {
        return values.entrySet().stream()
                .filter(setting -> COMMENT.matcher(setting.getValue()).find())
                .map(Map.Entry::getKey)
                .toList();
    }

    static String withoutComment(String value) {
        Matcher comment = COMMENT.matcher(value);
        return comment.find() ? unquote(value.substring(0, comment.start())) : value;
    }

    private boolean isUnknownSwitch(String argument) {
        return argument.startsWith("--") && argument.indexOf('=') < 0 && !known.contains(argument.substring(2));
    }

    /** Returns a duration, or {@code otherwise} if it is missing or invalid. */
    Duration duration(String name, Duration otherwise) {
        String value = get(name);
        try {
            return value == null ? otherwise : Durations.parse(name, value);
        } catch (FlotillaException e) {
            problems.add(String.valueOf(e.getMessage()));
            return otherwise;
        }
    }

    /** Fills in missing settings from {@code recorded}. */
    void addMissing(Map<String, String> recorded) {
        recorded.forEach(values::putIfAbsent);
    }

    /** Returns a setting; null if it is missing or empty. */
    public @Nullable String get(String name) {
        String value = values.get(name);
        return value == null || value.isEmpty() ? null : value;
    }

    /** Returns a required setting. If it is missing, reports a problem and returns an empty string. */
    public String require(String name) {
        String value = get(name);
        if (value == null) {
            problems.add(name + " is missing");
            return "";
        }
        return value;
    }

    /** Returns an integer within {@code [low, high]}, or {@code otherwise} if it is missing or invalid. */
    int number(String name, int low, int high, int otherwise) {
        return (int) longNumber(name, low, high, otherwise);
    }

    /** As {@link #number}, for a long. */
    long longNumber(String name, long low, long high, long otherwise) {
        String value = get(name);
        if (value == null) {
            return otherwise;
        }
        if (value.matches("[0-9]{1,18}")) {
            long number = Long.parseLong(value);
            if (number >= low && number <= high) {
                return number;
            }
        }
        problems.add(name + " must be a whole number within " + low + ".." + high + ", not \"" + value + "\"");
        return otherwise;
    }

    /** Returns a boolean; false if it is missing or invalid. */
    public boolean flag(String name) {
        String value = get(name);
        if (value != null && !value.equalsIgnoreCase("true") && !value.equalsIgnoreCase("false")) {
            problems.add(name + " must be true or false, not \"" + value + "\"");
        }
        return "true".equalsIgnoreCase(value);
    }

    /** False if the properties file could not be read. Missing settings are not reported then. */
    boolean isRead() {
        return isRead;
    }

    private void readFile(String file) {
        Map<String, String> read = new TreeMap<>();
        try {
            String text = TextFile.read(Path.of(file));
            if (TOKEN_WITH_LOST_BACKSLASH.matcher(text).find()) {
                problems.add("auth.token in " + file
                        + " has a single backslash, which a properties file drops; write each backslash twice");
            }
            new Collected(file, read).load(new StringReader(text));
        } catch (IOException | IllegalArgumentException e) {
            isRead = false;
            problems.add("the properties file " + file + " cannot be read: " + reason(e));
        }
        read.forEach((name, value) -> {
            put(name + " in " + file, name, value);
            if (unquote(value).isEmpty()) {
                emptyInFile.add(name);
            }
        });
    }

    private static String reason(Exception e) {
        if (e instanceof NoSuchFileException) {
            return "there is no such file";
        }
        return e.getMessage() == null ? e.toString() : e.getMessage();
    }

    /** Reports duplicate keys, of which {@link Properties} would silently keep the last. */
    private final class Collected extends Properties {
        private static final long serialVersionUID = 1;

        private final transient String file;
        private final transient Map<String, String> read;

        Collected(String file, Map<String, String> read) {
            this.file = file;
            this.read = read;
        }

        @Override
        public synchronized @Nullable Object put(Object name, Object value) {
            if (read.put((String) name, (String) value) != null) {
                problems.add(name + " is given more than once in " + file);
            }
            return null;
        }
    }

    /** Strips surrounding quotes and spaces, including non-breaking ones. */
    public static String unquote(String value) {
        String text = value.replace('\u00a0', ' ').strip();
        int last = text.length() - 1;
        boolean isQuoted = last > 0 && text.charAt(0) == text.charAt(last) && "\"'".indexOf(text.charAt(0)) >= 0;
        return isQuoted ? text.substring(1, last).strip() : text;
    }

    private void put(String where, String name, String value) {
        if (known.contains(name)) {
            values.put(name, unquote(value));
        } else {
            problems.add(where + " is unknown; valid settings: " + String.join(", ", known));
        }
    }
}
