package io.flotilla.example.kv.node;

import java.io.IOException;

/** This node cannot join through the member given in {@code --join}. */
public final class JoinException extends IOException {
    private static final long serialVersionUID = 1;

    private final boolean retryable;

    public JoinException(String message) {
        this(message, false);
    }

    public JoinException(String message, boolean retryable) {
        super(message);
        this.retryable = retryable;
    }

    /** True if the member is unreachable or still starting. */
    boolean isRetryable() {
        return retryable;
    }
}
