package io.flotilla.tidy;

/**
 * One violation of a rule.
 *
 * @param rule the rule's name
 * @param place the form that an exception uses: a path, or {@code path#method}
 * @param detail a description for the reader
 */
record Finding(String rule, String place, String detail) {
    /** The line of the list of exceptions that would allow this. */
    String key() {
        return rule + " " + place;
    }

    @Override
    public String toString() {
        return place + ": " + detail + " (" + rule + ")";
    }
}
