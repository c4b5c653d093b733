package io.flotilla.example.kv.api;

import io.flotilla.placement.Placement;

/**
 * Replaces the metadata group's numeric id in the library's messages with "metadata", the name that commands use.
 * Thread safe.
 */
public final class GroupNames {
    private static final String METADATA_BY_ID = "group " + Placement.METADATA_GROUP;

    private GroupNames() {}

    /** Returns the message with the metadata group's id replaced by its name. */
    public static String nameMetadataGroup(String message) {
        return message.replace(METADATA_BY_ID, "group metadata");
    }
}
