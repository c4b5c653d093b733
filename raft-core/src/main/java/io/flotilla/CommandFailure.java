package io.flotilla;

/**
 * A command on which a local state machine has thrown.
 *
 * @param index the log entry that it had reached
 * @param detail what it threw, and for which key if that is known. This may contain users' data
 */
public record CommandFailure(long groupId, long index, String detail) {}
