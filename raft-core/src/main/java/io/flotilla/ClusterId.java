package io.flotilla;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells apart clusters that have the same deployment name. Each bootstrap or restore of a cluster of servers creates
 * one. Immutable. The constructor throws {@link FlotillaException.InvalidRequest} for values of another form.
 *
 * @param base 16 random hexadecimal digits in lower case, which never change
 * @param generation 0 at first; each recovery from quorum loss raises it
 * @param plan 16 hexadecimal digits of the last recovery plan's digest; empty in generation 0
 */
public record ClusterId(String base, int generation, String plan) {
    private static final String DIGITS = "[0-9a-f]{16}";
    private static final Pattern TEXT = Pattern.compile("(" + DIGITS + ")(?:-([1-9][0-9]{0,8})-(" + DIGITS + "))?");

    public ClusterId {
        if (!base.matches(DIGITS) || generation < 0 || !plan.matches(generation == 0 ? "" : DIGITS)) {
            throw malformed();
        }
    }

    /**
     * Reads the text of {@link #toString}.
     *
     * @throws FlotillaException.InvalidRequest if it has another form
     */
    public static ClusterId parse(String text) {
        Matcher parts = TEXT.matcher(text);
        if (!parts.matches()) {
            throw malformed();
        }
        return parts.group(2) == null
                ? new ClusterId(text, 0, "")
                : new ClusterId(parts.group(1), Integer.parseInt(parts.group(2)), parts.group(3));
    }

    /** Whether this is a later generation of the same cluster. */
    public boolean supersedes(ClusterId other) {
        return base.equals(other.base) && generation > other.generation;
    }

    /** Returns the base, followed by {@code -generation-plan} after a recovery. */
    @Override
    public String toString() {
        return generation == 0 ? base : base + "-" + generation + "-" + plan;
    }

    private static FlotillaException malformed() {
        return new FlotillaException.InvalidRequest("a cluster id must be 16 hexadecimal digits, followed after a"
                + " recovery by a generation and 16 more digits; copy it from flotilla status");
    }
}
