package io.flotilla.spi;

import org.jspecify.annotations.Nullable;

/** There is no space for a batch. Nothing was written, and the same batch can be retried once space is free. */
public final class StoreFullException extends LogDbException {
    public StoreFullException(String message, @Nullable Throwable cause) {
        super(Reason.FULL, message, cause);
    }
}
