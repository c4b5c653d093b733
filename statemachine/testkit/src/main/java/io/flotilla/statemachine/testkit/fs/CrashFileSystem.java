package io.flotilla.statemachine.testkit.fs;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A file system in memory on which only synced data is sure to survive {@link #crash}. A file's content is synced by
 * {@code FileChannel.force}, and a name by the same call on its directory. It supports files, directories, hard links
 * and renames, but not native code, {@code java.io.File}, locks or memory maps. Thread safe.
 */
public final class CrashFileSystem extends FileSystem {
    final Node root = new Node(true);
    final long id;
    final CrashStore store = new CrashStore(this);

    private final Random random;
    private long steps;
    private long powerFailsAfter = Long.MAX_VALUE;
    private long fullAfter = Long.MAX_VALUE;
    private long writtenBytes;
    private long refusedWrites;
    private int openChannels;
    private int boot;

    /** @param seed decides which unsynced changes survive a crash */
    public CrashFileSystem(long seed) {
        this.random = new Random(seed);
        this.id = CrashProvider.register(this);
    }

    /** The number of changes and syncs so far. */
    public synchronized long steps() {
        return steps;
    }

    /** After this many more changes and syncs, every operation fails until {@link #crash}. */
    public synchronized void cutPowerAfter(long moreSteps) {
        powerFailsAfter = steps + moreSteps;
    }

    /** Whether the power is cut. */
    public synchronized boolean isOff() {
        return steps > powerFailsAfter;
    }

    /** After this many more changes and syncs, nothing can be created or written until {@link #freeSpace}. */
    public synchronized void fillAfter(long moreSteps) {
        fullAfter = steps + moreSteps;
    }

    /** Sets the size of the disk, which is unlimited at first. Once files take that much, nothing can be written. */
    public void setCapacity(long bytes) {
        store.capacityBytes = bytes;
    }

    /** The total length of all files. A file with several links counts once. */
    public synchronized long usedBytes() {
        return root.size(Collections.newSetFromMap(new IdentityHashMap<>()));
    }

    /** The number of operations that have failed for lack of space. */
    public synchronized long refusedWrites() {
        return refusedWrites;
    }

    /** Ends {@link #fillAfter}. */
    public synchronized void freeSpace() {
        fullAfter = Long.MAX_VALUE;
    }

    /**
     * Simulates a power failure and the next boot. Open files fail from now on.
     *
     * @param survivalPercent the chance of each unsynced name and file to survive: 0 loses all, and 100 none, as when
     *     only the process is killed. With 100 they also stay unsynced
     */
    public synchronized void crash(int survivalPercent) {
        if (survivalPercent < 100) {
            root.losePower(() -> random.nextInt(100) < survivalPercent);
        }
        powerFailsAfter = Long.MAX_VALUE;
        openChannels = 0;
        boot++;
    }

    /** The bytes that were written to files so far. */
    public synchronized long writtenBytes() {
        return writtenBytes;
    }

    /** The number of open files. */
    public synchronized int openFiles() {
        return openChannels;
    }

    // The callers of the package's methods hold this object's lock.

    int boot() {
        return boot;
    }

    void onWritten(int bytes) {
        writtenBytes += bytes;
    }

    void onOpened(int change) {
        openChannels += change;
    }

    void requirePower() throws IOException {
        if (isOff()) {
            throw new IOException("the power has failed");
        }
    }

    void step(boolean needsSpace) throws IOException {
        steps++;
        requirePower();
        if (needsSpace
                && (steps > fullAfter || (store.capacityBytes != Long.MAX_VALUE && store.getUsableSpace() == 0))) {
            refusedWrites++;
            throw new IOException("No space left on device");
        }
    }

    @Nullable
    Node find(Path path) throws IOException {
        requirePower();
        Node node = root;
        for (Path name : path.toAbsolutePath().normalize()) {
            node = node == null ? null : node.entries.get(name.toString());
        }
        return node;
    }

    Node require(Path path) throws IOException {
        Node node = find(path);
        if (node == null) {
            throw new NoSuchFileException(path.toString());
        }
        return node;
    }

    @Override
    public Path getPath(String first, String... more) {
        return new CrashPath(this, Path.of(first, more));
    }

    @Override
    public FileSystemProvider provider() {
        return CrashProvider.INSTANCE;
    }

    @Override
    public void close() {}

    @Override
    public boolean isOpen() {
        return true;
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public String getSeparator() {
        return "/";
    }

    @Override
    public Iterable<Path> getRootDirectories() {
        return List.of(getPath("/"));
    }

    @Override
    public Iterable<FileStore> getFileStores() {
        return List.of(store);
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
        return Set.of("basic");
    }

    @Override
    public PathMatcher getPathMatcher(String syntaxAndPattern) {
        PathMatcher matcher = Path.of("").getFileSystem().getPathMatcher(syntaxAndPattern);
        return path -> matcher.matches(Path.of(path.toString()));
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
        throw new UnsupportedOperationException();
    }

    @Override
    public WatchService newWatchService() {
        throw new UnsupportedOperationException();
    }
}
