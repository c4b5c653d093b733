package io.flotilla.example.kv;

import java.io.IOException;

/** This node cannot join through the member given in {@code --join}. */
final class JoinException extends IOException {
    private static final long serialVersionUID = 1;

    JoinException(String message) {
        super(message);
    }
}
