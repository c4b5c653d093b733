package io.flotilla.example.kv.api;

import static java.util.Objects.requireNonNull;

import io.flotilla.FlotillaException;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Durations as operators write them: a whole number with the unit ms, s, m, h or d. */
public final class Durations {
    private static final Pattern FORMAT = Pattern.compile("([0-9]{1,9}|[0-9]{10,11}(?=ms))(ms|s|m|h|d)");
    private static final Map<String, Long> UNIT_MS =
            Map.of("ms", 1L, "s", 1000L, "m", 60_000L, "h", 3_600_000L, "d", 86_400_000L);

    private Durations() {}

    /** Parses a duration; "off" is zero. Throws {@link FlotillaException.InvalidRequest}, which names {@code what}. */
    public static Duration parse(String what, String text) {
        Matcher matcher = FORMAT.matcher(text.equals("off") || text.equals("0") ? "0s" : text);
        if (!matcher.matches()) {
            throw new FlotillaException.InvalidRequest(
                    what + " must be a duration such as 500ms, 30s, 10m or 2h, not \"" + text + "\"");
        }
        return Duration.ofMillis(Long.parseLong(matcher.group(1)) * requireNonNull(UNIT_MS.get(matcher.group(2))));
    }

    public static String format(Duration time) {
        return time.isZero() ? "off" : time.toMillisPart() == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
    }
}
