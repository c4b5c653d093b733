package io.flotilla.logdb;

import io.flotilla.logdb.CutDisk.Loss;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** The files of a store whose power is cut: each with what of it is durable. Of a commit file the name may be lost as well until the directory is flushed. */
final class CutDirectory {
    private final Map<String, CutDisk> files = new TreeMap<>();
    private final Set<String> newNames = new HashSet<>();

    CutDirectory() {}

    /** As it is now: what was not flushed is still in the cache. */
    CutDirectory(CutDirectory other) {
        other.files.forEach((name, file) -> files.put(name, new CutDisk(file)));
        newNames.addAll(other.newNames);
    }

    /** Holds these files, all durable. */
    static CutDirectory of(Map<String, byte[]> image) {
        CutDirectory directory = new CutDirectory();
        image.forEach((name, content) -> directory.files.put(name, new CutDisk(content)));
        return directory;
    }

    /** A file, empty if it was not there. */
    CutDisk file(String name) {
        return files.computeIfAbsent(name, any -> new CutDisk(new byte[0]));
    }

    void delete(String name) {
        files.remove(name);
    }

    void rename(String from, String to) {
        CutDisk file = files.remove(from);
        if (file == null || !file.isClean()) {
            throw new AssertionError(from + " is flushed before it is renamed to " + to);
        }
        files.put(to, file);
        newNames.add(to);
    }

    void flushNames() {
        newNames.clear();
    }

    /** The files as a process sees them. */
    Map<String, byte[]> content() {
        return image(Loss.NONE, new Random(0));
    }

    /** The files as they may be found after power was cut now. */
    Map<String, byte[]> image(Loss loss, Random random) {
        Map<String, byte[]> image = new TreeMap<>();
        files.forEach((name, file) -> {
            boolean lost = loss != Loss.NONE
                    && newNames.contains(name)
                    && DiskWalFiles.NAMES.contains(name)
                    && random.nextBoolean();
            if (!lost) {
                image.put(name, file.image(loss, random));
            }
        });
        return image;
    }
}
