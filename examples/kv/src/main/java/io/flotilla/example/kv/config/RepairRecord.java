package io.flotilla.example.kv.config;

import io.flotilla.statemachine.directory.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * The marker of the repaired groups whose revisions have not been raised yet. Each line has a group, and its commit
 * index before the repair.
 */
public final class RepairRecord {
    private static final String FILE = "repaired.properties";

    private RepairRecord() {}

    /** Returns the commit indexes by group; empty if there is no marker. */
    public static Map<Long, Long> read(Path dataDir) throws IOException {
        Map<Long, Long> groups = new TreeMap<>();
        try {
            NodeRecord.load(dataDir.resolve(FILE))
                    .forEach((group, index) -> groups.put(Long.valueOf((String) group), Long.valueOf((String) index)));
        } catch (NumberFormatException e) {
            throw new IOException(dataDir.resolve(FILE) + " is damaged; each line must be GROUP=INDEX", e);
        }
        return groups;
    }

    /** Adds groups durably. Call it before their repair, so that no crash leaves a repair without its marker. */
    public static void add(Path dataDir, Map<Long, Long> commitIndexes) throws IOException {
        Map<Long, Long> groups = read(dataDir);
        commitIndexes.forEach((group, index) -> groups.merge(group, index, Math::min));
        Properties stored = new Properties();
        groups.forEach((group, index) -> stored.setProperty(group.toString(), index.toString()));
        NodeRecord.store(dataDir.resolve(FILE), stored, "The next start raises these groups' revisions. Do not edit.");
    }

    /** Deletes the marker durably. */
    public static void delete(Path dataDir) throws IOException {
        Files.delete(dataDir.resolve(FILE));
        DurableFiles.sync(dataDir);
    }
}
