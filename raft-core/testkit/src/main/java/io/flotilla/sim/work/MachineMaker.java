package io.flotilla.sim.work;

import io.flotilla.statemachine.StateMachineFactory;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Makes the state machines of a world. */
@FunctionalInterface
public interface MachineMaker {
    /**
     * Returns the factory of one replica's state machine.
     *
     * @param disk the storage of an on-disk state machine, which outlives the process. For a state machine in a
     *     directory, use {@link MachineDisk#directoryIn}
     * @param stateHash optionally accepts a hash function of the new state machine's state, which never returns 0.
     *     Replicas are then compared after every command
     */
    StateMachineFactory make(long group, long replica, MachineDisk disk, Consumer<LongSupplier> stateHash);

    /** The built-in key-value store. {@code kind} is 0 for in-memory, 1 for concurrent and 2 for on-disk. */
    static MachineMaker kv(long kind) {
        return (group, replica, disk, stateHash) -> {
            if (kind == 0) {
                return StateMachineFactory.inMemory((g, r) -> {
                    KvMachines.InMemory machine = new KvMachines.InMemory();
                    stateHash.accept(machine::stateHash);
                    return machine;
                });
            }
            if (kind == 1) {
                return StateMachineFactory.concurrent((g, r) -> {
                    KvMachines.Concurrent machine = new KvMachines.Concurrent();
                    stateHash.accept(machine::stateHash);
                    return machine;
                });
            }
            return StateMachineFactory.onDisk((g, r) -> {
                KvMachines.OnDisk machine = new KvMachines.OnDisk(disk);
                stateHash.accept(machine::stateHash);
                return machine;
            });
        };
    }
}
