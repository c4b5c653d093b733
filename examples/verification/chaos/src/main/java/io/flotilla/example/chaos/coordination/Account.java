package io.flotilla.example.chaos.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.jspecify.annotations.Nullable;

/** The value of an account. Each transfer increments its version, which exposes a missed event. */
record Account(long balance, long version) {
    static final Account INITIAL = new Account(100, 0);

    /** An absent account has no money. */
    static Account parse(@Nullable String value) {
        if (value == null) {
            return new Account(0, 0);
        }
        String[] parts = value.split(" ", 2);
        return new Account(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
    }

    Account plus(long amount) {
        return new Account(balance + amount, version + 1);
    }

    byte[] encode() {
        return (balance + " " + version).getBytes(UTF_8);
    }
}
