package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.server.settings.DurationText;
import java.time.Duration;

/** Durations in the syntax of {@link DurationText}, with "off" for zero. */
public final class Durations {
    private Durations() {}

    /** Throws {@link FlotillaException.InvalidRequest}, which names {@code what}. */
    public static Duration parse(String what, String text) {
        return DurationText.parse(text.equals("off") ? "0" : text)
                .orElseThrow(() -> new FlotillaException.InvalidRequest(
                        what + " must be a duration such as 500ms, 30s, 10m or 2h, not \"" + text + "\""));
    }

    public static String format(Duration time) {
        return time.isZero() ? "off" : time.toMillisPart() == 0 ? time.toSeconds() + "s" : time.toMillis() + "ms";
    }
}
