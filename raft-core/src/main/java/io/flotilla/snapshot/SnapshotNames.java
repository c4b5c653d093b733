package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import java.io.IOException;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Tells the files that a host has named from those that a user has put beside them, such as exports. Every release
 * names a snapshot {@code GROUP-REPLICA-INDEX}, with an optional hexadecimal number and the suffix of a transfer.
 */
public final class SnapshotNames {
    private static final String NUMBER = "(0|-?[1-9][0-9]{0,18})";
    private static final Pattern NAME =
            Pattern.compile(NUMBER + "-" + NUMBER + "-" + NUMBER + "(?:-[0-9a-f]{1,16})?(?:(?:-directory)?-transfer)?");

    private static final Pattern UPLOAD = Pattern.compile("upload-[0-9]{16}");

    private SnapshotNames() {}

    /** The name of the file that is uploaded for the restore of a named group. */
    public static String ofUpload(long groupId) {
        return "upload-" + groupId;
    }

    /** Whether a name has the form that a host gives its snapshots. */
    public static boolean hasOwnForm(String name) {
        return NAME.matcher(name).matches() || UPLOAD.matcher(name).matches();
    }

    /**
     * Whether a host has named a stored file. A date has that form too, so the file's header must agree with the name.
     * Blocks.
     *
     * @param knowsGroup whether the host has or had a replica of a group, which decides if the header is unreadable
     */
    public static boolean isOwnFile(SnapshotStorage storage, String name, LongPredicate knowsGroup) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            return UPLOAD.matcher(name).matches();
        }
        try {
            long groupId = Long.parseLong(parts.group(1));
            try (StoredFile file = storage.open(name)) {
                SnapshotHeader header = new SnapshotReader(file).header();
                return header.groupId() == groupId && header.index() == Long.parseLong(parts.group(3));
            } catch (IOException e) {
                return knowsGroup.test(groupId);
            }
        } catch (NumberFormatException e) {
            return false;
        }
    }
}
