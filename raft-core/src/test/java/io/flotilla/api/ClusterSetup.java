package io.flotilla.api;

import io.flotilla.config.GroupConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/**
 * The generated starting point of a sequence.
 *
 * @param seed of the simulator
 * @param kinds the state machine kind of each group
 * @param voters number of initial members of each group
 * @param resolver whether the hosts have a {@code ReplicaResolver}
 * @param observed whether the hosts have a listener and metrics
 */
record ClusterSetup(
        long seed,
        List<StateMachineKind> kinds,
        int voters,
        boolean applyWithStep,
        boolean autoSnapshots,
        boolean resolver,
        boolean observed) {
    static final int SNAPSHOT_AFTER_ENTRIES = 8;

    static Arbitrary<ClusterSetup> arbitrary() {
        Arbitrary<Boolean> flag = Arbitraries.of(false, true);
        return Combinators.combine(
                        Arbitraries.randomValue(random -> random.nextLong()),
                        Arbitraries.of(StateMachineKind.class)
                                .list()
                                .ofMinSize(1)
                                .ofMaxSize(3),
                        Arbitraries.of(3, 3, 3, 1, 2, 4),
                        flag,
                        flag,
                        flag,
                        flag)
                .as(ClusterSetup::new);
    }

    GroupConfig configure(GroupConfig group) {
        return autoSnapshots ? group.withSnapshotAfter(SNAPSHOT_AFTER_ENTRIES, Long.MAX_VALUE) : group;
    }
}
