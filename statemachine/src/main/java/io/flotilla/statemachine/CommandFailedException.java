package io.flotilla.statemachine;

import java.util.Objects;

/**
 * Thrown by {@code update} or {@code onTimer} if the application has failed on a command, and nothing of that command
 * was stored. The replica is quarantined only until its next start, even if its state is on disk. The message names
 * only the class of the cause, because every client may see it.
 */
public final class CommandFailedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String subject;

    /** @param subject what the command was about, such as "key order-17"; may be empty */
    public CommandFailedException(String subject, Throwable cause) {
        super("a command threw " + cause.getClass().getName(), cause);
        this.subject = Objects.requireNonNull(subject, "subject");
    }

    /** The subject and the cause's message, for administrators. */
    public String detail() {
        return (subject.isEmpty() ? "" : subject + ": ") + getCause();
    }
}
