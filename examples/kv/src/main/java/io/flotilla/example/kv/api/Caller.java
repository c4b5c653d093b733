package io.flotilla.example.kv.api;

/**
 * A client after authentication.
 *
 * @param name for the audit log; never a secret
 */
public record Caller(String name, Role role) {
    /** Any client of a node without access control. */
    public static final Caller UNRESTRICTED = new Caller("anonymous", Role.ADMIN);
    /** A client without valid credentials. */
    public static final Caller UNKNOWN = new Caller("unknown", Role.NONE);

    /** Explains why this caller may not make a request. */
    public String denial(Role needed) {
        return role == Role.NONE
                ? "the token or client certificate is missing or unknown; this request needs the role " + needed.label()
                : name + " has the role " + role.label() + ", but this request needs " + needed.label();
    }
}
