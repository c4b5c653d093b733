package io.flotilla.server;

import io.flotilla.FlotillaException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code server.json} in a server's directory: whose it is, and how it began. It is lost with the disk, so a
 * request to bootstrap cannot be repeated by accident.
 *
 * @param joined whether the server has once been a member of a cluster whose first groups existed
 * @param restore set if the directory was restored from a backup
 */
record ServerRecord(
        int format,
        String deployment,
        String id,
        Origin origin,
        boolean joined,
        @Nullable Restore restore) {
    static final String NAME = "server.json";
    private static final int FORMAT = 1;

    enum Origin {
        NEW,
        /** New, and the operator has asked this sole initial member to bootstrap. */
        BOOTSTRAP,
        /** A bare host with the group registry has created it. */
        ADOPTED,
        /** A restore has begun and not finished. */
        RESTORING,
        RESTORED
    }

    /** What a restore carries over, beside the groups, and the initial members among which it has divided them. */
    record Restore(String backupId, List<String> members, int requiredVersion, List<Long> destroyedGroups) {}

    ServerRecord {
        Objects.requireNonNull(origin, "origin");
    }

    static ServerRecord of(ServerSettings settings, Origin origin, @Nullable Restore restore) {
        return new ServerRecord(
                FORMAT, settings.deployment(), settings.id(), origin, origin == Origin.ADOPTED, restore);
    }

    /**
     * Returns null if the directory has no record.
     *
     * @throws FlotillaException.BadDirectory if it cannot be read, or is that of another server
     */
    static @Nullable ServerRecord read(ServerSettings settings) {
        Path file = settings.directory().resolve(NAME);
        if (Files.notExists(file)) {
            return null;
        }
        ServerRecord found;
        try {
            found = Json.decode(Files.readAllBytes(file), ServerRecord.class);
        } catch (IOException | FlotillaException e) {
            throw new FlotillaException.BadDirectory(
                    "cannot read " + file + ": " + e + "; check its permissions, or rejoin with an empty directory", e);
        }
        if (found.format != FORMAT) {
            throw new FlotillaException.BadDirectory(
                    file + " has format " + found.format + ", not " + FORMAT + "; use the release that wrote it", null);
        }
        if (!settings.deployment().equals(found.deployment) || !settings.id().equals(found.id)) {
            throw new FlotillaException.BadDirectory(
                    Json.printable("directory " + settings.directory() + " belongs to server " + found.id
                            + " of deployment " + found.deployment + ", not to " + settings.id() + " of "
                            + settings.deployment() + "; correct directory, id or deployment"),
                    null);
        }
        return found;
    }

    /** Whether a host has ever been opened in the directory. */
    static boolean hasLog(ServerSettings settings) {
        return Files.exists(settings.directory().resolve("log"));
    }

    ServerRecord asJoined() {
        return new ServerRecord(format, deployment, id, origin, true, restore);
    }

    String backupId() {
        return restore == null ? "" : restore.backupId;
    }

    /** Stores the record durably, and returns it. */
    ServerRecord write(ServerSettings settings) {
        try {
            SyncedFiles.createDirectories(settings.directory());
            SyncedFiles.write(settings.directory().resolve(NAME), Json.encodeForFile(this));
            return this;
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory(
                    "cannot write to directory " + settings.directory() + ": " + e
                            + "; check its permissions and space",
                    e);
        }
    }
}
