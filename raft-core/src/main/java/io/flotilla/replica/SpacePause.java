package io.flotilla.replica;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.statemachine.directory.StateHome;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a follower from filling its state disk. While that disk is full, the follower applies no command and does not
 * sync, and it takes entries only while a quorum needs it. A leader continues until it has handed over, because its
 * group would otherwise serve no reads. Owned by the step worker.
 *
 * <p>Safety argument. The pause only delays applying, and refused entries are lost messages to the protocol.
 *
 * <p>The disk counts as full below a sixteenth of its reserve. Reads on this host wait during the pause.
 */
final class SpacePause {
    private final RaftNode raft;
    private final DiskSpace space;
    private final Path directory;
    private boolean waiting;

    private SpacePause(RaftNode raft, DiskSpace space, Path directory) {
        this.raft = raft;
        this.space = space;
        this.directory = directory;
    }

    /** Returns null unless the library manages the replica's storage. */
    static @Nullable SpacePause of(RaftNode raft, ReplicaHandle handle, DiskSpace space) {
        StateHome home = handle.machine().home();
        return home == null ? null : new SpacePause(raft, space, home.path());
    }

    boolean isDiskFull() {
        return space.isStateDiskFull(directory);
    }

    /** Whether a committed command waited for space at the last {@link #applyLimit}. */
    boolean isWaiting() {
        return waiting;
    }

    /** The last entry that may be applied now. Entries without a command pass, so that an election blocks no reads. */
    long applyLimit(long appliedIndex) {
        long applyTo = raft.applyTo();
        waiting = false;
        if (applyTo <= appliedIndex || !isDiskFull() || raft.role() == RoleKind.LEADER) {
            return applyTo;
        }
        List<EntryBlock> next = new ArrayList<>(1);
        waiting = !raft.collect(appliedIndex + 1, appliedIndex + 2, next) || changesState(next.get(0));
        return waiting ? appliedIndex : Math.min(applyTo, next.get(0).lastIndex());
    }

    private static boolean changesState(EntryBlock block) {
        return block.kind() != EntryKind.EMPTY && block.kind() != EntryKind.MEMBERSHIP;
    }
}
