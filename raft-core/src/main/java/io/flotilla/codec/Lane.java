package io.flotilla.codec;

/** What a connection carries. */
public enum Lane {
    /** Messages of all groups. */
    MESSAGES(0),
    /** Reserved for snapshot chunks, and not used yet. */
    SNAPSHOTS(1),
    /** The requests of a client, and the responses to them. */
    CLIENT(2);

    private final int code;

    Lane(int code) {
        this.code = code;
    }

    /** The byte on the wire. */
    public int code() {
        return code;
    }
}
