package io.flotilla.statemachine.managed;

import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.directory.RowLoader;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the engine needs from a state machine whose storage the library manages, in a directory or a shared store. */
public interface ManagedStorage {
    /** Null unless the library manages that state machine's storage. */
    static @Nullable ManagedStorage of(ManagedStateMachine machine) {
        if (machine instanceof ManagedOnDisk<?> onDisk) {
            return onDisk.storage();
        }
        return machine instanceof ManagedStorage storage ? storage : null;
    }

    /** Names the incarnation of the group. Call it before the state machine opens. */
    default void setGroupUid(long groupUid) {}

    /** See {@link DirectoryStateMachine#verify}. Call it after the opening, before another thread has the machine. */
    default void verify(StopSignal stop) throws Exception {}

    /** Why the opened state is known to be unreadable; null if it is not. Threading as for {@link #verify}. */
    default @Nullable String knownDamage() {
        return null;
    }

    /** Null unless this is a directory state machine that installs the snapshots of a shared store. Thread safe. */
    default @Nullable RowLoader rowLoader() {
        return null;
    }

    /** See {@link DirectoryStateMachine#warnings}. Threading as for {@link #verify}. */
    default List<String> warnings() {
        return List.of();
    }

    /** See {@link DirectoryStateMachine#problems}. Thread safe. */
    default List<String> problems() {
        return List.of();
    }

    /** See {@link DirectoryStateMachine#unflushedBytes}. Thread safe. */
    default long unflushedBytes() {
        return 0;
    }

    /** See {@link DirectoryStateMachine#onStopping}. Thread safe. */
    void onStopping();

    /** See {@link DirectoryStateMachine#reserveUse}. Thread safe, and never throws. */
    ReserveUse reserveUse(ByteBuffer command);

    /**
     * For a simulated crash: closes the state machine without waiting for its calls, so that it frees what the end of a
     * process would free, such as file locks. Those calls must never continue.
     */
    void abandon() throws Exception;

    boolean isClosed();
}
