package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.server.settings.DurationText;
import io.flotilla.server.settings.InvalidSettings;
import io.flotilla.server.settings.UnrenderedSetting;
import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The text of one setting, and its conversions. Each throws {@link FlotillaException.InvalidRequest} with the origin.
 *
 * @param origin the line or the variable, for messages
 * @param base where a relative path starts
 */
record SettingValue(String name, String text, String origin, Path base) {
    private static final Pattern SIZE = Pattern.compile("([0-9]{1,6}) ?([KMGT])iB?");

    String describe(String problem) {
        return Json.printable(origin + ": " + problem);
    }

    FlotillaException invalid(String problem) {
        return InvalidSettings.error(describe(problem), List.of(Json.printable(name)));
    }

    void requireRendered() {
        (name.endsWith("directory")
                        ? UnrenderedSetting.problemOfDirectory(text, base)
                        : UnrenderedSetting.problem(text))
                .ifPresent(problem -> {
                    throw invalid(problem);
                });
    }

    /** Why the text is probably not what was meant; null if it looks right. */
    @Nullable
    String doubt() {
        if (Pattern.compile("\\$[A-Za-z_(]").matcher(text).find()) {
            return "variables are not expanded; write the value itself";
        }
        if (Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Z}&&[^ \\t\\r\\n]]")
                .matcher(text)
                .find()) {
            return "the value has an invisible character, such as a no-break space; type it again";
        }
        if (text.endsWith(";") || text.contains(" #")) {
            return "a semicolon or a comment follows the value; remove it";
        }
        if (text.contains("://")) {
            return "the value is a URL; write a local path, or host:port";
        }
        return text.contains("\\") ? "a backslash escapes nothing, and continues no line; remove it" : null;
    }

    /** The file need not exist yet. */
    Path file() {
        Path file = path();
        if (Files.isDirectory(file)) {
            throw invalid("it is a directory; name a file, or check that the mounted secret has it");
        }
        return file;
    }

    /**
     * {@code ..} leaves the directory that has the file, even through a link, unless release 0.7 has used the other.
     */
    Path path() {
        if (text.startsWith("~")) {
            throw invalid("~ is not expanded; write the path itself");
        }
        try {
            Path literal = base.resolve(text);
            boolean isUsed = Files.isDirectory(literal.normalize())
                    && !Directories.namesIn(literal.normalize()).isEmpty();
            return isUsed || !Path.of(text).normalize().startsWith("..")
                    ? literal
                    : base.toRealPath().resolve(text);
        } catch (InvalidPathException e) {
            throw invalid("it is not a path: " + e.getReason());
        } catch (IOException e) {
            return base.resolve(text); // the user of the path reports that
        }
    }

    String[] items() {
        return Arrays.stream(text.split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toArray(String[]::new);
    }

    int number() {
        if (!text.matches("[0-9]{1,9}")) {
            throw invalid("it must be a number, not " + text);
        }
        return Integer.parseInt(text);
    }

    /** Returns the word in lower case. */
    String oneOf(String first, String second) {
        String word = text.toLowerCase(Locale.ROOT);
        if (!word.equals(first) && !word.equals(second)) {
            throw invalid("it must be " + first + " or " + second + ", not " + text);
        }
        return word;
    }

    Duration duration() {
        return DurationText.parse(text)
                .orElseThrow(
                        () -> invalid("write a time with its unit, such as 500ms, 2s, 10m, 1h or 1d, not " + text));
    }

    long bytes() {
        if (text.matches("[0-9]{1,18}")) {
            return Long.parseLong(text);
        }
        Matcher parts = SIZE.matcher(text);
        if (!parts.matches()) {
            throw invalid("write a number of bytes, or a size such as 512MiB or 4GiB, not " + text);
        }
        return Long.parseLong(parts.group(1)) << (10 * (1 + "KMGT".indexOf(parts.group(2))));
    }

    Map<String, String> addresses() {
        Map<String, String> addresses = new TreeMap<>();
        for (String item : items()) {
            String[] parts = item.split("=", -1);
            if (parts.length != 2 || !parts[1].strip().matches("\\S+:[0-9]+")) {
                throw invalid("write id=host:port for each server, with commas between them, not " + item);
            }
            if (addresses.put(parts[0].strip(), parts[1].strip()) != null) {
                throw invalid("server " + parts[0].strip() + " is listed twice; give each its own id");
            }
        }
        return addresses;
    }
}
