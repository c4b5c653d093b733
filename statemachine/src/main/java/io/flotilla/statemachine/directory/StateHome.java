package io.flotilla.statemachine.directory;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The place where the library keeps one replica's state: a {@link ReplicaDirectory}, or a part of a
 * {@link SharedStore}. Thread safe. Methods block, unless they say otherwise.
 */
public interface StateHome {
    /** The directory that holds the state. Its parent is the root of the factory. Does not block. */
    Path path();

    /** The text that names the owner; null if there is none. */
    @Nullable
    String owner() throws IOException;

    /** Names the owner, in printable ASCII. Durable on return. */
    void setOwner(String owner) throws IOException;

    /** Whether anything of the replica is stored, so that a failed start must not delete it. */
    boolean exists() throws IOException;

    /** Whether the replica has a state. */
    boolean hasState() throws IOException;

    /** The approximate size of the replica's state, in bytes. The state machine may be open. */
    long stateBytes() throws IOException;

    /** Deletes the replica's state. Durable on return. The state machine must be closed. */
    void delete() throws IOException;

    /** Reads the start of a snapshot's state, and throws if this store cannot install its kind. */
    void requireOwnSnapshot(InputStream state) throws IOException;

    /** See {@link SharedStore#refusal}. Does not block. */
    default @Nullable String storeRefusal() {
        return null;
    }

    /** Whether the store fails every write of its open replicas too, although its disk has room. Does not block. */
    default boolean storeRefusesWrites() {
        return false;
    }
}
