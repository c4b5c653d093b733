package io.flotilla.example.kv.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a mistaken {@code data.dir} from becoming a new, empty node. These checks accept a directory that holds a
 * node, however it got its name.
 */
final class DataDirChecks {
    private static final Logger LOG = LoggerFactory.getLogger(DataDirChecks.class);
    /** A comment in the style of a properties, INI or C file. A path has already reduced {@code //} to one slash. */
    private static final Pattern COMMENT = Pattern.compile("(^|\\s)[#!;]|[#!;/]\\s|\\s/");

    private DataDirChecks() {}

    static boolean holdsNode(Path directory) {
        return Files.isDirectory(directory.resolve("raft"));
    }

    /** Refuses a name with a comment, or with text that only a shell would expand. */
    static void checkName(Path dataDir, List<String> problems) {
        String name = dataDir.toString();
        if (holdsNode(dataDir)) {
            return;
        }
        if (COMMENT.matcher(name).find()) {
            problems.add("data.dir \"" + name + "\" holds no node, and its comment would become part of the"
                    + " directory's name; " + Settings.COMMENT_REMEDY);
        } else if (name.startsWith("~") || name.startsWith("$") || name.contains("/$")) {
            problems.add("data.dir \"" + name + "\" holds no node, and its " + (name.startsWith("~") ? "~" : "$")
                    + " is not expanded; give the absolute path");
        }
    }

    /**
     * Warns if the environment has replaced the file's directory, and refuses to create a node if that directory
     * exists. It is then probably a volume, or holds the node's data.
     *
     * @param inFile the value that the environment has replaced; null if it has replaced none
     */
    static void checkOverride(Path dataDir, @Nullable String inFile, List<String> problems) {
        Path overridden = inFile == null ? null : pathOrNull(Settings.withoutComment(inFile));
        if (overridden == null || isSameDirectory(overridden, dataDir)) {
            return;
        }
        String conflict =
                "FLOTILLA_DATA_DIR=" + dataDir + " overrides data.dir = " + overridden + " of the settings file";
        String remedy = "set FLOTILLA_DATA_DIR=" + overridden + " to use that directory, or remove data.dir from the"
                + " file to use " + dataDir;
        if (Files.exists(overridden) && !holdsNode(dataDir)) {
            problems.add(
                    conflict + ". No node is created in " + dataDir + ", because " + overridden + " exists; " + remedy);
        } else {
            LOG.warn("{}; {}", conflict, remedy);
        }
    }

    private static @Nullable Path pathOrNull(String name) {
        try {
            return Path.of(name);
        } catch (InvalidPathException e) {
            return null; // no directory can have this name
        }
    }

    private static boolean isSameDirectory(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException missing) {
            return one.toAbsolutePath()
                    .normalize()
                    .equals(other.toAbsolutePath().normalize());
        }
    }
}
