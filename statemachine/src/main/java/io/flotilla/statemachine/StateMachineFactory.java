package io.flotilla.statemachine;

import io.flotilla.statemachine.directory.SharedStores;
import io.flotilla.statemachine.managed.ManagedConcurrent;
import io.flotilla.statemachine.managed.ManagedDirectory;
import io.flotilla.statemachine.managed.ManagedInMemory;
import io.flotilla.statemachine.managed.ManagedOnDisk;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates the state machines of replicas. Obtain one from {@link #inMemory}, {@link #concurrent}, {@link #onDisk} or
 * {@link #inDirectory}.
 */
public final class StateMachineFactory {
    /** Makes a state machine for a replica. */
    @FunctionalInterface
    public interface Maker<T> {
        T make(long groupId, long replicaId) throws Exception;
    }

    private final StateMachineKind kind;
    private final Maker<ManagedStateMachine> maker;
    private final @Nullable Path root;

    private StateMachineFactory(StateMachineKind kind, Maker<ManagedStateMachine> maker) {
        this(kind, maker, null);
    }

    private StateMachineFactory(StateMachineKind kind, Maker<ManagedStateMachine> maker, @Nullable Path root) {
        this.root = root;
        this.kind = kind;
        this.maker = maker;
    }

    /** Returns a factory for {@link StateMachine} instances. */
    public static StateMachineFactory inMemory(Maker<? extends StateMachine> maker) {
        return new StateMachineFactory(
                StateMachineKind.IN_MEMORY,
                (group, replica) -> new ManagedInMemory(requireMachine(maker.make(group, replica))));
    }

    /** Returns a factory for {@link ConcurrentStateMachine} instances. */
    public static StateMachineFactory concurrent(Maker<? extends ConcurrentStateMachine<?>> maker) {
        return new StateMachineFactory(
                StateMachineKind.CONCURRENT,
                (group, replica) -> new ManagedConcurrent<>(requireMachine(maker.make(group, replica))));
    }

    /** Returns a factory for {@link OnDiskStateMachine} instances. */
    public static StateMachineFactory onDisk(Maker<? extends OnDiskStateMachine<?>> maker) {
        return new StateMachineFactory(
                StateMachineKind.ON_DISK,
                (group, replica) -> new ManagedOnDisk<>(requireMachine(maker.make(group, replica))));
    }

    /**
     * Returns a factory for {@link DirectoryStateMachine} instances.
     *
     * @param root holds a directory {@code GROUP-REPLICA} for each replica, which the library creates and deletes. The
     *     groups of one host may share it, but two hosts must not
     */
    public static StateMachineFactory inDirectory(Path root, Maker<? extends DirectoryStateMachine> maker) {
        Path absolute = root.toAbsolutePath().normalize();
        return new StateMachineFactory(
                StateMachineKind.ON_DISK,
                (group, replica) -> new ManagedDirectory(
                        absolute, group, replica, () -> requireMachine(maker.make(group, replica))),
                absolute);
    }

    /** The absolute root of the replicas' directories; null unless this factory is from {@link #inDirectory}. */
    public @Nullable Path directoryRoot() {
        return root;
    }

    /**
     * Whether the library keeps the replicas' states, and deletes each with its replica. That holds for the factories
     * of {@link #inDirectory} and of the RocksDB stores.
     */
    public boolean hasManagedStorage() {
        return root != null || SharedStores.of(this) != null;
    }

    /** The kind of every state machine this factory makes. */
    public StateMachineKind kind() {
        return kind;
    }

    /**
     * Creates a replica's state machine, wrapped for use by the engine. The caller must close it.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public ManagedStateMachine make(long groupId, long replicaId) throws Exception {
        return maker.make(groupId, replicaId);
    }

    private static <T> T requireMachine(T machine) {
        return Objects.requireNonNull(machine, "the factory returned null instead of a state machine");
    }
}
