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

    /** How a change stands. */
    public enum State {
        /** In every group the members are what was asked for. */
        DONE,
        /** Every group is on its way there and needs no more requests. */
        UNDER_WAY,
        /** It contradicts the members that there are, or another change; nothing was begun. */
        CONFLICT,
        /** It names a host that nobody has heard of; nothing was begun. */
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
