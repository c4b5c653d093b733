package io.flotilla.host.monitor;

import io.flotilla.host.replicas.StateDirectories;
import io.flotilla.model.ReplicaKey;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the replica directories that no replica of this host owns, and the shared store that the host has left. They
 * are never deleted automatically, because the log's disk may only be unmounted, and they may be the last copy. One
 * thread scans, and any thread reads the result.
 */
final class UnownedDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(UnownedDirectories.class);
    private static final Pattern NAME = Pattern.compile("(-?[0-9]{1,19})-([0-9]{1,19})");
    private static final int MAX_LINES = 20;
    private static final long SIZE_NS = 300_000_000_000L;

    private record Size(long bytes, long measuredNs) {}

    private final StateDirectories directories;
    /** By path. */
    private volatile SortedMap<String, Size> found = new TreeMap<>();

    UnownedDirectories(StateDirectories directories) {
        this.directories = directories;
    }

    /** Blocks. */
    void scan(long nowNs) {
        SortedMap<String, Size> next = new TreeMap<>();
        for (Path root : directories.roots()) {
            for (Path entry : entriesOf(root)) {
                try {
                    if (isUnowned(root, entry)) {
                        Size known = found.get(entry.toString());
                        next.put(
                                entry.toString(),
                                known != null && nowNs - known.measuredNs < SIZE_NS
                                        ? known
                                        : new Size(sizeOf(entry), nowNs));
                    }
                } catch (IOException | NumberFormatException e) {
                    LOG.debug("cannot inspect {}: {}", entry, e.toString());
                }
            }
        }
        found = next;
    }

    private static List<Path> entriesOf(Path directory) {
        try {
            return Directories.list(directory);
        } catch (IOException e) {
            return List.of(); // it does not exist yet, or is being deleted
        }
    }

    private boolean isUnowned(Path root, Path entry) throws IOException {
        Matcher name = NAME.matcher(String.valueOf(entry.getFileName()));
        if (!name.matches()) {
            return entry.equals(ReplicaDirectory.ofSharedStore(root).path()) && directories.hasLeftStore(root);
        }
        ReplicaKey key = new ReplicaKey(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)));
        // In this order, because a directory is forgotten only after it is deleted.
        return !directories.isOwned(key, entry)
                && new ReplicaDirectory(root, key.groupId(), key.replicaId()).hasState();
    }

    private static long sizeOf(Path directory) throws IOException {
        long bytes = 0;
        for (Path entry : entriesOf(directory)) {
            BasicFileAttributes file =
                    Files.readAttributes(entry, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            bytes += file.isDirectory() ? sizeOf(entry) : file.size();
        }
        return bytes;
    }

    long bytes() {
        return found.values().stream().mapToLong(Size::bytes).sum();
    }

    void describe(Consumer<String> lines) {
        SortedMap<String, Size> all = found;
        all.entrySet().stream()
                .limit(MAX_LINES)
                .forEach(each -> lines.accept("no replica of this host owns the directory " + each.getKey() + " ("
                        + each.getValue().bytes
                        + " bytes); check that the right disks are mounted, and delete it once it is not needed"));
        if (all.size() > MAX_LINES) {
            lines.accept("no replica of this host owns " + (all.size() - MAX_LINES) + " more directories");
        }
    }
}
