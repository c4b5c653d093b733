package io.flotilla.example.kv.api;

/**
 * The result of a membership request.
 *
 * @param state progress of the change
 * @param message result or error message; clients compare results, so their text is fixed
 * @param detail explanation that accompanies a result; may be empty
 */
public record MemberChange(State state, String message, String detail) {
    public MemberChange(State state, String message) {
        this(state, message, "");
    }

    /** The progress of a change. */
    public enum State {
        /** Every group has the requested membership. */
        DONE,
        /** Every group has started the change, and finishes it without further requests. */
        IN_PROGRESS,
        /** The request conflicts with the membership or a pending change. Nothing was started. */
        CONFLICT,
        /** The request names an unknown host. Nothing was started. */
        UNKNOWN
    }

    public static MemberChange done() {
        return new MemberChange(State.DONE, "OK");
    }

    public static MemberChange inProgress(String message, String detail) {
        return new MemberChange(State.IN_PROGRESS, message, detail);
    }

    public static MemberChange conflict(String message) {
        return new MemberChange(State.CONFLICT, message);
    }

    public static MemberChange unknown(String message) {
        return new MemberChange(State.UNKNOWN, message);
    }
}
