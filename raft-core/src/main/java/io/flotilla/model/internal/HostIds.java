package io.flotilla.model.internal;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The syntax of host ids. */
public final class HostIds {
    private static final int MAX_LENGTH = 255;
    private static final Pattern VALID = Pattern.compile("[A-Za-z0-9._-]+");

    private HostIds() {}

    /** Returns why this host id is invalid, as text that is safe to log, or null if the id is valid. */
    public static @Nullable String problem(String hostId) {
        if (hostId.length() <= MAX_LENGTH && VALID.matcher(hostId).matches()) {
            return null;
        }
        return "a host id must be 1 to " + MAX_LENGTH + " characters of A-Z a-z 0-9 . _ -, not "
                + (hostId.length() > MAX_LENGTH
                        ? hostId.length() + " characters"
                        : "\"" + hostId.replaceAll("[^ -~]", "?") + "\"");
    }
}
