package io.flotilla.statemachine.testkit.fs;

import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** A file or a directory, as it is now and as it was at its last sync. Guarded by its file system. */
final class Node {
    final boolean isDirectory;
    byte[] bytes = new byte[0];
    int length;
    TreeMap<String, Node> entries = new TreeMap<>();

    private byte[] syncedBytes = new byte[0];
    private TreeMap<String, Node> syncedEntries = new TreeMap<>();

    Node(boolean isDirectory) {
        this.isDirectory = isDirectory;
    }

    void sync() {
        syncedBytes = Arrays.copyOf(bytes, length);
        syncedEntries = new TreeMap<>(entries);
    }

    void setLength(int newLength) {
        if (newLength > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(newLength, 2 * bytes.length));
        }
        Arrays.fill(bytes, Math.min(length, newLength), newLength, (byte) 0);
        length = newLength;
    }

    /** Undoes each unsynced change in this tree, unless {@code survives} says otherwise. */
    void losePower(BooleanSupplier survives) {
        losePower(survives, Collections.newSetFromMap(new IdentityHashMap<>()));
    }

    private void losePower(BooleanSupplier survives, Set<Node> visited) {
        if (!visited.add(this)) {
            return;
        }
        if (!Arrays.equals(bytes, 0, length, syncedBytes, 0, syncedBytes.length) && !survives.getAsBoolean()) {
            bytes = syncedBytes;
            length = bytes.length;
        }
        Set<String> names = new TreeSet<>(entries.keySet());
        names.addAll(syncedEntries.keySet());
        for (String name : names) {
            if (entries.get(name) != syncedEntries.get(name) && !survives.getAsBoolean()) {
                entries.compute(name, (unused, now) -> syncedEntries.get(name));
            }
        }
        sync();
        entries.values().forEach(node -> node.losePower(survives, visited));
    }

    /** The length of the files in this tree that are not yet {@code counted}. */
    long size(Set<Node> counted) {
        return counted.add(this)
                ? length
                        + entries.values().stream()
                                .mapToLong(node -> node.size(counted))
                                .sum()
                : 0;
    }

    BasicFileAttributes attributes() {
        return new Attributes(isDirectory, length, this);
    }

    private record Attributes(boolean isDirectory, long size, Object fileKey) implements BasicFileAttributes {
        @Override
        public FileTime lastModifiedTime() {
            return FileTime.fromMillis(0);
        }

        @Override
        public FileTime lastAccessTime() {
            return lastModifiedTime();
        }

        @Override
        public FileTime creationTime() {
            return lastModifiedTime();
        }

        @Override
        public boolean isRegularFile() {
            return !isDirectory;
        }

        @Override
        public boolean isSymbolicLink() {
            return false;
        }

        @Override
        public boolean isOther() {
            return false;
        }
    }
}
