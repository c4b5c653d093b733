package io.flotilla.server;

import io.flotilla.FlotillaException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;

/** Keeps an offline command from leaving files that the server's user cannot read or write. */
final class DirectoryOwnership {
    /** The name prefix of the probe file, which shows the owner of new files. A crash can leave one behind. */
    static final String PROBE_PREFIX = ".owner-";

    private DirectoryOwnership() {}

    /**
     * The server's user is the owner of the server's record, or before the first start the owner of its directory. A
     * directory that root owns is not checked, because volumes are mounted as root whichever user runs the server.
     *
     * @throws FlotillaException.BadDirectory if this process would create files of another user
     */
    static void require(ServerSettings settings) {
        Path directory = settings.directory();
        Path record = directory.resolve(ServerRecord.NAME);
        boolean hasRecord = Files.exists(record);
        if (!Files.isDirectory(directory)) {
            return;
        }
        UserPrincipal owner;
        try {
            owner = Files.getOwner(hasRecord ? record : directory);
        } catch (IOException | UnsupportedOperationException e) {
            return; // the file system has no owners, or the command fails with a better message
        }
        if ((hasRecord || !owner.getName().equals("root")) && !createsFilesOf(owner, directory)) {
            throw new FlotillaException.BadDirectory(
                    Json.printable((hasRecord ? record : directory) + " belongs to user " + owner.getName()
                            + ", and this command cannot create files of that user there; run it as that user, as in"
                            + " sudo -u " + owner.getName() + ". If the server runs as another user, change the owner"),
                    null);
        }
    }

    /** Creates a probe file, because a user need not have a name, and a network file system can map users. */
    private static boolean createsFilesOf(UserPrincipal owner, Path directory) {
        try {
            Path probe = Files.createTempFile(directory, PROBE_PREFIX, "");
            try {
                return Files.getOwner(probe).equals(owner);
            } finally {
                Files.delete(probe);
            }
        } catch (AccessDeniedException e) {
            return false;
        } catch (IOException e) {
            return owner.getName().equals(System.getProperty("user.name")); // such as on a full disk
        }
    }
}
