package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.StateHome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A host with its log store, as the owner of replica directories and shared stores. Its methods block. */
public record DirectoryOwner(HostIdentity host) {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryOwner.class);

    /** The stored form. */
    String text() {
        return "deployment=" + host.deployment() + " host=" + host.hostId() + " store="
                + HexFormat.of().toHexDigits(host.storeIncarnation());
    }

    /**
     * Why this host must leave a directory alone; null if it is missing, or the host's own.
     *
     * @param recorded whether the log store names the directory, which settles it if the directory names no owner
     */
    public @Nullable String conflict(StateHome directory, boolean recorded) throws IOException {
        String found = directory.owner();
        if (found == null) {
            return recorded || !directory.hasState()
                    ? null
                    : directory.path() + " holds a state that this host's log store has no record of";
        }
        return found.equals(text())
                ? null
                : directory.path() + " belongs to \"" + found + "\", but this is \"" + text() + "\"";
    }

    /**
     * Refuses a new log store beside a shared store that has an owner. The host could start no replica in that store,
     * and peers would take the new log store for a lost disk, and replace all of the host's replicas.
     *
     * @throws FlotillaException.BadDirectory in that case, or if the owner cannot be read
     */
    public static void requireUnownedSharedStore(NodeHostConfig config) {
        Path root = config.stateDirectory();
        if (root == null) {
            return;
        }
        ReplicaDirectory store = ReplicaDirectory.ofSharedStore(root);
        String found;
        try {
            found = store.owner();
        } catch (IOException e) {
            throw new FlotillaException.BadDirectory("cannot read the owner of " + store.path() + ": " + e, e);
        }
        if (found != null) {
            throw new FlotillaException.BadDirectory(
                    "data directory " + config.directory() + " has no log, but the state in " + store.path()
                            + " belongs to \"" + found + "\"; check both paths and their mounts. If this host's log is"
                            + " lost, move that state away",
                    null);
        }
    }

    /** Deletes a recorded directory, unless it has another owner. */
    public void deleteIfOwned(StateHome directory) throws IOException {
        String conflict = conflict(directory, true);
        if (conflict == null) {
            directory.delete();
        } else {
            LOG.warn("a replica was deleted, but its directory stays: {}", conflict);
        }
    }
}
