package io.flotilla.example.kv.api;

import java.util.Locale;

/** What a client may do. Each role includes those before it. */
public enum Role {
    NONE,
    READ,
    WRITE,
    ADMIN;

    public boolean includes(Role other) {
        return compareTo(other) >= 0;
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
