package io.flotilla.host.replicas;

import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.statemachine.directory.StateHome;
import java.io.IOException;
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
