package io.flotilla.request;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Ends the process when the library's own work lacks heap, if {@code -Dflotilla.exitOnOutOfMemoryError=true} is set. It
 * replaces {@code -XX:+ExitOnOutOfMemoryError} for entities, where one huge allocation of a handler must fail only its
 * call.
 */
public final class OutOfMemoryExit {
    /** As the JVM's flag. */
    private static final int EXIT_CODE = 3;

    private static final int MAX_CAUSES = 8;
    private static final boolean ENABLED = Boolean.getBoolean("flotilla.exitOnOutOfMemoryError");
    private static final byte[] MESSAGE =
            "Terminating, because a thread of Flotilla is out of memory\n".getBytes(StandardCharsets.UTF_8);

    private OutOfMemoryExit() {}

    /** Initializes this class while there is heap for that. */
    public static void load() {
        check(null);
    }

    /** Ends the process if the failure or one of its causes is a lack of memory. Allocates nothing. */
    public static void check(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; i < MAX_CAUSES && cause != null; i++, cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError) {
                exitIfEnabled();
            }
        }
    }

    /** For a thread that has ended without a report, as it does when even that report lacks heap. */
    public static void exitIfEnabled() {
        if (ENABLED) {
            try {
                System.err.write(MESSAGE, 0, MESSAGE.length);
            } finally {
                Runtime.getRuntime().halt(EXIT_CODE);
            }
        }
    }
}
