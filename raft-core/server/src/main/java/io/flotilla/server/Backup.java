package io.flotilla.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The manifest of a backup, which is written last. Its directory also has one snapshot file for each group, and the
 * manifest's own checksum.
 *
 * @param format 1
 * @param id random
 * @param deployment the cluster that it was taken from
 * @param startedAt an ISO 8601 instant. The backup has every write that was acknowledged before it
 * @param replicas the copies of each group
 * @param requiredVersion the application version that a build must have to restore it
 * @param groups by id
 * @param destroyedGroups the ids that cannot be used again
 * @since 0.7
 */
public record Backup(
        int format,
        String id,
        String deployment,
        String startedAt,
        int replicas,
        int requiredVersion,
        List<Group> groups,
        List<Long> destroyedGroups) {
    static final int FORMAT = 1;
    static final String MANIFEST = "manifest.json";
    static final String CHECKSUM = "manifest.sha256";

    public Backup {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(deployment, "deployment");
        Objects.requireNonNull(startedAt, "startedAt");
        groups = List.copyOf(groups);
        destroyedGroups = List.copyOf(destroyedGroups);
    }

    /**
     * The export of one group.
     *
     * @param index the last log entry that it includes
     * @param file its name in the backup's directory
     * @param sha256 the hexadecimal SHA-256 of the file
     */
    public record Group(long id, long index, String file, long bytes, String sha256) {}

    /**
     * Reads a whole backup, and compares it with its manifest. Blocks.
     *
     * @param progress gets a line about once a second
     * @throws FlotillaException.BadSnapshot if the backup is incomplete or damaged, has a newer format, or names a file
     *     outside its directory
     */
    public static Backup verify(Path directory, Consumer<String> progress) {
        try {
            Backup backup = readManifest(directory);
            ProgressLines lines = new ProgressLines("verified", backup.groups.size(), progress);
            for (Group group : backup.groups) {
                Path file = directory.resolve(group.file);
                if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                    throw bad(directory, group.file + " is missing, or is a link", null);
                }
                if (Files.size(file) != group.bytes || !sha256(file).equals(group.sha256)) {
                    throw bad(directory, group.file + " does not have the size and checksum of the manifest", null);
                }
                lines.add(1, group.bytes);
            }
            return backup;
        } catch (IOException e) {
            throw bad(directory, "it cannot be read: " + e, e);
        }
    }

    /** The size of all groups. */
    public long bytes() {
        return groups.stream().mapToLong(Group::bytes).sum();
    }

    static String fileOf(long groupId) {
        return "group-" + groupId + ".snapshot";
    }

    static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /** The line for the manifest, as the program sha256sum writes it. */
    static byte[] checksumOf(byte[] manifest) {
        return (HexFormat.of().formatHex(newDigest().digest(manifest)) + "  " + MANIFEST + "\n").getBytes(UTF_8);
    }

    private static Backup readManifest(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new FlotillaException.BadSnapshot(directory + " is not a directory; name that of a backup", null);
        }
        if (!Files.isRegularFile(directory.resolve(MANIFEST))) {
            throw bad(directory, "it has no " + MANIFEST + ", so it was interrupted or is no backup", null);
        }
        byte[] bytes = Files.readAllBytes(directory.resolve(MANIFEST));
        if (!MessageDigest.isEqual(checksumOf(bytes), TextFile.readBytes(directory.resolve(CHECKSUM)))) {
            throw bad(directory, MANIFEST + " does not match " + CHECKSUM, null);
        }
        Backup backup;
        try {
            backup = Json.decode(bytes, Backup.class);
        } catch (FlotillaException e) {
            throw bad(directory, String.valueOf(e.getMessage()), e);
        }
        if (backup.format != FORMAT || backup.replicas < 1) {
            throw bad(directory, "it has format " + backup.format + ", and this release reads " + FORMAT, null);
        }
        Set<Long> ids = new HashSet<>(backup.destroyedGroups);
        for (Group group : backup.groups) {
            if (!fileOf(group.id).equals(group.file) || !ids.add(group.id) || ReservedGroups.contains(group.id)) {
                throw bad(directory, "group " + group.id + " is listed twice, or with the file " + group.file, null);
            }
        }
        return backup;
    }

    private static String sha256(Path file) throws IOException {
        MessageDigest digest = newDigest();
        try (InputStream in = Files.newInputStream(file)) {
            in.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), digest));
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    private static FlotillaException bad(Path directory, String problem, @Nullable Throwable cause) {
        return new FlotillaException.BadSnapshot(
                Json.printable("the backup in " + directory + " is unusable: " + problem + "; use another backup"),
                cause);
    }
}
