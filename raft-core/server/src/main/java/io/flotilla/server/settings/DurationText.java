package io.flotilla.server.settings;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Durations as operators write them: {@code 0}, or a whole number with the unit ms, s, m, h or d. */
public final class DurationText {
    private static final Pattern FORMAT = Pattern.compile("([0-9]{1,9}|[0-9]{10,11}(?= ?ms)) ?(ms|s|m|h|d)");

    private DurationText() {}

    /** Returns nothing if the text is not a duration. */
    public static Optional<Duration> parse(String text) {
        Matcher parts = FORMAT.matcher(text.equals("0") ? "0s" : text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        long count = Long.parseLong(parts.group(1));
        return Optional.of(
                switch (parts.group(2)) {
                    case "ms" -> Duration.ofMillis(count);
                    case "s" -> Duration.ofSeconds(count);
                    case "m" -> Duration.ofMinutes(count);
                    case "h" -> Duration.ofHours(count);
                    default -> Duration.ofDays(count);
                });
    }
}
