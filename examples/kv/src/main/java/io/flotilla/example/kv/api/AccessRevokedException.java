package io.flotilla.example.kv.api;

/** The caller lost its role during a watch or wait. HTTP reports it as 401. */
public final class AccessRevokedException extends RuntimeException {
    public AccessRevokedException() {
        super("the token or client certificate was revoked; connect again with valid credentials");
    }
}
