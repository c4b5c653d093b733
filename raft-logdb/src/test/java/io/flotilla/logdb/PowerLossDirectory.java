package io.flotilla.logdb;

import io.flotilla.logdb.PowerLossDisk.Loss;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/**
 * A store's files at a power loss, each with its durable content. A WAL file's name may be lost too until the
 * directory is flushed.
 */
final class PowerLossDirectory {
    private final Map<String, PowerLossDisk> files = new TreeMap<>();
    private final Set<String> newNames = new HashSet<>();

    PowerLossDirectory() {}

    /** The current state, with unflushed writes still in the cache. */
    PowerLossDirectory(PowerLossDirectory other) {
        other.files.forEach((name, file) -> files.put(name, new PowerLossDisk(file)));
        newNames.addAll(other.newNames);
    }

    /** Holds these files, all durable. */
    static PowerLossDirectory of(Map<String, byte[]> image) {
        PowerLossDirectory directory = new PowerLossDirectory();
        image.forEach((name, content) -> directory.files.put(name, new PowerLossDisk(content)));
        return directory;
    }

    /** A file, empty if it was not there. */
    PowerLossDisk file(String name) {
        return files.computeIfAbsent(name, any -> new PowerLossDisk(new byte[0]));
    }

    void delete(String name) {
        files.remove(name);
    }

    void rename(String from, String to) {
        PowerLossDisk file = files.remove(from);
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
