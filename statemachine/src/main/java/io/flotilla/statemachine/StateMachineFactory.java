package io.flotilla.statemachine;

import io.flotilla.statemachine.managed.ManagedConcurrent;
import io.flotilla.statemachine.managed.ManagedInMemory;
import io.flotilla.statemachine.managed.ManagedOnDisk;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.util.Objects;

/**
 * Creates the state machines of replicas. Obtain one from {@link #inMemory}, {@link #concurrent} or {@link #onDisk}.
 */
public final class StateMachineFactory {
    /** Makes a state machine for a replica. */
    @FunctionalInterface
    public interface Maker<T> {
        T make(long groupId, long replicaId) throws Exception;
    }

    private final StateMachineKind kind;
    private final Maker<ManagedStateMachine> maker;

    private StateMachineFactory(StateMachineKind kind, Maker<ManagedStateMachine> maker) {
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

    /** The kind of every state machine this factory makes. */
    public StateMachineKind kind() {
        return kind;
    }

    /** Creates a replica's state machine, wrapped for use by the engine. The caller must close it. */
    public ManagedStateMachine make(long groupId, long replicaId) throws Exception {
        return maker.make(groupId, replicaId);
    }

    private static <T> T requireMachine(T machine) {
        return Objects.requireNonNull(machine, "the factory returned null instead of a state machine");
    }
}
