package io.flotilla.example.kv.api;

import io.flotilla.placement.Placement;

/** The library names groups by id. The metadata group has the highest id, and commands call it "metadata". Thread safe. */
public final class GroupNames {
    private static final String METADATA_BY_ID = "group " + Placement.METADATA_GROUP;

    private GroupNames() {}

    /** Returns a message in which the metadata group has its name. */
    public static String in(String message) {
        return message.replace(METADATA_BY_ID, "group metadata");
    }
}
