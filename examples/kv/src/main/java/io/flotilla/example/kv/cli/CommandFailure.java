package io.flotilla.example.kv.cli;

/** Ends a command with one message and an exit code. */
final class CommandFailure extends RuntimeException {
    static final int FAILED = 1;
    static final int USAGE = 2;
    static final int NO_MATCH = 3;
    static final int UNAVAILABLE = 4;
    static final int DENIED = 5;
    static final int UNKNOWN = 6;
    static final int LOST = 7;

    final int exitCode;

    CommandFailure(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    /** Whether a later attempt may succeed. */
    boolean isTemporary() {
        return exitCode == UNAVAILABLE || exitCode == UNKNOWN;
    }
}
