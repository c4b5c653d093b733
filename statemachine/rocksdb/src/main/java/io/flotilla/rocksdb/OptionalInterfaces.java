package io.flotilla.rocksdb;

import io.flotilla.rocksdb.SharedAdapter.Place;
import io.flotilla.statemachine.DirectoryStateMachine;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.TimedStateMachine;

/**
 * Chooses an adapter with the optional interfaces of the user's state machine, which the engine finds by their types.
 */
final class OptionalInterfaces {
    private OptionalInterfaces() {}

    static DirectoryStateMachine adapt(RocksDbStateMachine machine, RocksDbStores stores) {
        boolean timed = isTimed(machine);
        if (machine instanceof LeaderAware) {
            return timed ? new TimedLeader(machine, stores) : new Leader(machine, stores);
        }
        return timed ? new Timed(machine, stores) : new RocksDbAdapter(machine, stores);
    }

    static SharedAdapter adapt(RocksDbStateMachine machine, Place place) {
        boolean timed = isTimed(machine);
        if (machine instanceof LeaderAware) {
            return timed ? new SharedTimedLeader(machine, place) : new SharedLeader(machine, place);
        }
        return timed ? new SharedTimed(machine, place) : new SharedAdapter(machine, place);
    }

    private static boolean isTimed(RocksDbStateMachine machine) {
        if (machine instanceof TimedStateMachine) {
            throw new IllegalArgumentException(
                    machine.getClass().getName()
                            + " implements TimedStateMachine, which cannot reach the database; implement RocksDbStateMachine.Timed");
        }
        return machine instanceof RocksDbStateMachine.Timed;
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

    private static final class SharedTimed extends SharedAdapter implements TimedStateMachine {
        SharedTimed(RocksDbStateMachine machine, Place place) {
            super(machine, place);
        }
    }

    private static final class SharedLeader extends SharedAdapter implements LeaderAware {
        SharedLeader(RocksDbStateMachine machine, Place place) {
            super(machine, place);
        }
    }

    private static final class SharedTimedLeader extends SharedAdapter implements TimedStateMachine, LeaderAware {
        SharedTimedLeader(RocksDbStateMachine machine, Place place) {
            super(machine, place);
        }
    }
}
