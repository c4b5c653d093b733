package io.flotilla.statemachine;

/**
 * A single-pass cursor over committed commands in log order. Set each result before advancing; the default is
 * {@link Result#NONE}.
 *
 * <pre>{@code
 * while (batch.next()) {
 *     Command c = batch.command();
 *     batch.result(apply(c));
 * }
 * }</pre>
 *
 * <p>Read every command: an {@code update} that returns before the last one fails its replica, like an exception.
 *
 * <p>Owned by the engine and valid only during the call that received it. Not thread safe.
 */
public interface CommandBatch {
    /** The number of commands in the batch; at least 1. */
    int count();

    /** Log index of the last command of the batch. Store it as the applied index only after applying every command. */
    long lastIndex();

    /** Moves to the next command; false after the last. */
    boolean next();

    /** The command under the cursor. Valid only after {@link #next()} returned true. */
    Command command();

    /** Sets the current command's result to {@code Result.of(value)}, without allocating. */
    void result(long value);

    /** Sets the result of the command under the cursor. */
    void result(Result result);
}
