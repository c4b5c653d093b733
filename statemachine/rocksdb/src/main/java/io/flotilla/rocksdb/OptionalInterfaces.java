package io.flotilla.rocksdb;

import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.TimedStateMachine;

/**
 * Chooses an adapter with the optional interfaces of the user's state machine, which the engine finds by their types.
 */
final class OptionalInterfaces {
    private OptionalInterfaces() {}

    static DirectoryStateMachine adapt(RocksDbStateMachine machine, RocksDbStores stores) {
        if (machine instanceof TimedStateMachine) {
            throw new IllegalArgumentException(
                    machine.getClass().getName()
                            + " implements TimedStateMachine, which cannot reach the database; implement RocksDbStateMachine.Timed");
        }
        boolean timed = machine instanceof RocksDbStateMachine.Timed;
        if (machine instanceof LeaderAware) {
            return timed ? new TimedLeader(machine, stores) : new Leader(machine, stores);
        }
        return timed ? new Timed(machine, stores) : new RocksDbAdapter(machine, stores);
    }

    private static final class Timed extends RocksDbAdapter implements TimedStateMachine {
        Timed(RocksDbStateMachine machine, RocksDbStores stores) {
            super(machine, stores);
        }
    }

    private static final class Leader extends RocksDbAdapter implements LeaderAware {
        Leader(RocksDbStateMachine machine, RocksDbStores stores) {
            super(machine, stores);
        }
    }

    private static final class TimedLeader extends RocksDbAdapter implements TimedStateMachine, LeaderAware {
        TimedLeader(RocksDbStateMachine machine, RocksDbStores stores) {
            super(machine, stores);
        }
    }
}
