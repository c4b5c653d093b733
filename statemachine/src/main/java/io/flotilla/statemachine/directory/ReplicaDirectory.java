package io.flotilla.statemachine.directory;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * All files of one replica. They share a directory, because hard links cannot cross mounts. Methods block.
 *
 * <pre>
 * root/GROUP-REPLICA/
 *   OWNER                the host and log store that the directory belongs to, and a line feed
 *   CURRENT              the name of the live generation, and a line feed
 *   GENERATION/state/    what the state machine opens
 *   GENERATION/header    the snapshot's header, if the generation was received from a peer
 *   GENERATION/rows      a shared store's snapshot, until it is loaded into the state
 *   checkpoint-N/        a checkpoint that is being sent or exported
 * </pre>
 *
 * <p>Safety argument. A generation is durable before {@code CURRENT} names it, {@code CURRENT} is replaced atomically,
 * and it is durable before any other generation is deleted. So a crash at any step leaves the old state or the new one.
 */
public final class ReplicaDirectory implements StateHome {
    private static final String SHARED_STORE = "all-groups";
    private static final String POINTER = "CURRENT";
    private static final String OWNER = "OWNER";
    private static final String DAMAGED = "DAMAGED";
    private static final String BALLAST = "BALLAST";
    private static final String NEW = ".new";
    private static final String FIRST_GENERATION = "initial";
    private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9-]{0,200}");
    private static final int MAX_LINE_BYTES = 1024;

    /** Shared by all instances, because a predecessor's checkpoint may still wait for its deletion. */
    private static final AtomicLong NAMES = new AtomicLong();

    private final Path path;

    /** @param root an absolute path */
    public ReplicaDirectory(Path root, long groupId, long replicaId) {
        this(root.resolve(groupId + "-" + replicaId));
    }

    private ReplicaDirectory(Path path) {
        this.path = path;
    }

    /** The directory of the {@link SharedStore} in that root. It has the same layout. */
    public static ReplicaDirectory ofSharedStore(Path root) {
        return new ReplicaDirectory(root.resolve(SHARED_STORE));
    }

    @Override
    public boolean exists() {
        return !Files.notExists(path);
    }

    @Override
    public void requireOwnSnapshot(InputStream state) throws IOException {
        DirectoryArchive.requireMagic(state.readNBytes(DirectoryArchive.MAGIC.length));
    }

    @Override
    public Path path() {
        return path;
    }

    /** The directory of a generation, which holds its {@link #stateOf state}. */
    public Path generation(String name) {
        return path.resolve(name);
    }

    public Path stateOf(String generation) {
        return generation(generation).resolve("state");
    }

    /** The name of the live generation; null if there is none yet. */
    public @Nullable String live() throws IOException {
        String name = readLine(POINTER);
        if (name != null && !NAME.matcher(name).matches()) {
            throw new IOException(path.resolve(POINTER) + " is damaged");
        }
        return name;
    }

    /** The text that names the owner; null if there is none, as in a directory of release 0.6. */
    @Override
    public @Nullable String owner() throws IOException {
        return readLine(OWNER);
    }

    /** Creates the directory if need be, and names its owner in printable ASCII. Durable when it returns. */
    @Override
    public void setOwner(String owner) throws IOException {
        DurableFiles.create(path);
        replaceLine(OWNER, owner);
    }

    /** What a shared store has found to be damaged; null if it has no such mark. */
    public @Nullable String damageMark() throws IOException {
        return readLine(DAMAGED);
    }

    /** Durable when it returns. */
    public void markDamaged(String finding) throws IOException {
        replaceLine(DAMAGED, finding.substring(0, Math.min(finding.length(), MAX_LINE_BYTES - 1)));
    }

    /** Durable when it returns. */
    public void clearDamageMark() throws IOException {
        Files.deleteIfExists(path.resolve(DAMAGED));
        DurableFiles.sync(path);
    }

    /** The file in which a shared store keeps space for a full disk. */
    public Path ballast() {
        return path.resolve(BALLAST);
    }

    /** Whether the directory exists, and has a generation. */
    @Override
    public boolean hasState() throws IOException {
        return Files.isDirectory(path)
                && Directories.list(path).stream().anyMatch(entry -> Files.isDirectory(entry.resolve("state")));
    }

    @Override
    public long stateBytes() throws IOException {
        String live = live();
        return live == null ? 0 : bytesIn(stateOf(live));
    }

    /** A file that the state machine deletes meanwhile counts as empty. */
    private static long bytesIn(Path entry) throws IOException {
        try {
            if (!Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                return Files.size(entry);
            }
            long bytes = 0;
            for (Path child : Directories.list(entry)) {
                bytes += bytesIn(child);
            }
            return bytes;
        } catch (NoSuchFileException e) {
            return 0;
        }
    }

    private static boolean holdsState(Path entry) {
        return !List.of(OWNER, OWNER + NEW, POINTER + NEW).contains(String.valueOf(entry.getFileName()));
    }

    private @Nullable String readLine(String name) throws IOException {
        Path file = path.resolve(name);
        try {
            return Files.size(file) > MAX_LINE_BYTES
                    ? ""
                    : new String(Files.readAllBytes(file), US_ASCII).strip().replaceAll("[^ -~]", "?");
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    private void replaceLine(String name, String line) throws IOException {
        DurableFiles.write(path.resolve(name), NEW, (line + "\n").getBytes(US_ASCII));
    }

    /** Returns the live state, which is new and empty if the replica has none. */
    public Path openLive() throws IOException {
        String live = live();
        if (live == null) {
            live = FIRST_GENERATION;
            DurableFiles.create(path);
            for (Path entry : Directories.list(path)) {
                if (!entry.equals(generation(live)) && holdsState(entry)) {
                    throw new IOException(path + " holds " + entry.getFileName() + ", but no file " + POINTER);
                }
            }
            createGeneration(live);
        }
        switchTo(live);
        return stateOf(live);
    }

    /** Creates a generation, with a durable name, and returns the directory for its state. */
    public Path createGeneration(String name) throws IOException {
        DurableFiles.create(path);
        DurableFiles.create(generation(name));
        DurableFiles.create(stateOf(name));
        return stateOf(name);
    }

    /**
     * Makes a generation, whose files must be durable, the live one. Repeatable; durable when it returns. Returns false
     * if it was live already.
     */
    public boolean switchTo(String name) throws IOException {
        if (!Files.isDirectory(stateOf(name))) {
            throw new NoSuchFileException(stateOf(name).toString(), null, "the replica's state is missing");
        }
        boolean changes = !name.equals(liveIfReadable());
        if (changes) {
            replaceLine(POINTER, name);
        } else {
            DurableFiles.sync(path); // a killed process may have left the pointer in the page cache
        }
        return changes;
    }

    private @Nullable String liveIfReadable() {
        try {
            return live();
        } catch (IOException e) {
            return null; // the pointer is about to be replaced
        }
    }

    /**
     * Deletes all but the live generation. Call it after {@link #switchTo}, before a checkpoint or a download begins.
     */
    public void deleteLeftovers() throws IOException {
        String live = live();
        for (Path entry : Directories.list(path)) {
            String name = String.valueOf(entry.getFileName());
            if (live != null && !List.of(live, POINTER, OWNER, DAMAGED, BALLAST).contains(name)) {
                Directories.delete(entry);
            }
        }
    }

    public void deleteUnlessLive(String name) throws IOException {
        if (!name.equals(live())) {
            Directories.delete(generation(name));
        }
    }

    /** Returns a name that begins with {@code prefix}, is not in use, and is not returned again. */
    public String newName(String prefix) {
        String name;
        do {
            name = prefix + "-" + String.format("%012x", NAMES.incrementAndGet());
        } while (Files.exists(path.resolve(name)));
        return name;
    }

    /** Deletes everything, durably. The state machine must be closed. */
    @Override
    public void delete() throws IOException {
        Directories.delete(path);
        Path root = path.getParent();
        if (root != null && Files.isDirectory(root)) {
            DurableFiles.sync(root);
        }
    }
}
