package io.flotilla.shards;

/**
 * A typed command that older builds cannot apply. Until its group requires its version, the call fails with
 * {@code Unsupported}, and no replica decodes the command.
 */
public interface VersionedCommand {
    /** The first application version that can apply this command; 0 for any. */
    int applicationVersion();
}
