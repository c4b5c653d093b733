package io.flotilla.example.kv.api;

/**
 * The result of a membership request.
 *
 * @param state progress of the change
 * @param words result or error message; clients compare results, so their text is fixed
 * @param detail explanation that accompanies a result; may be empty
 */
public record MemberChange(State state, String words, String detail) {
    public MemberChange(State state, String words) {
        this(state, words, "");
    }

    /** The progress of a change. */
    public enum State {
        /** Every group has the requested membership. */
        DONE,
        /** Every group has started the change, and finishes it without further requests. */
        UNDER_WAY,
        /** The request conflicts with the membership or a pending change. Nothing was started. */
        CONFLICT,
        /** The request names an unknown host. Nothing was started. */
        UNKNOWN
    }

    public static MemberChange done() {
        return new MemberChange(State.DONE, "OK");
    }

    public static MemberChange underWay(String words, String detail) {
        return new MemberChange(State.UNDER_WAY, words, detail);
    }

    public static MemberChange conflict(String words) {
        return new MemberChange(State.CONFLICT, words);
    }

    public static MemberChange unknown(String words) {
        return new MemberChange(State.UNKNOWN, words);
    }
}
