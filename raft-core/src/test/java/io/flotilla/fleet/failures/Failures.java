package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.fleet.Fleet;
import java.util.Map;

/** Ways to break the replica of group 1 on a host of a {@link Fleet}. */
final class Failures {
    private Failures() {}

    /** Lets the host's state machine throw on a new command. */
    static void quarantine(Fleet fleet, int host) {
        fleet.count(host);
        fleet.disk("h" + host, 1).duringNextUpdate(() -> {
            throw new IllegalStateException("a bug");
        });
        fleet.write(1);
        fleet.until(() -> fleet.host(host).info(1).replicaRole() == ReplicaRole.QUARANTINED);
        fleet.stage.runFor(500); // for the quarantine to become durable
    }

    /** Restarts a host whose on-disk state is ahead of its log, so that it cannot be opened. */
    static void tearAndRestart(Fleet fleet, int host) {
        fleet.stage.runFor(5000); // for the last sync
        fleet.crash(host);
        fleet.disk("h" + host, 1).tear();
        assertThat(restart(fleet, host).get(1L)).hasMessageContaining("Groups.rebuild");
    }

    /** Returns the failures of {@code startAll}. */
    static Map<Long, FlotillaException> restart(Fleet fleet, int host) {
        fleet.crash(host);
        return fleet.stage.start("h" + host).groups().startAll(group -> fleet.machines.apply("h" + host, group));
    }

    /** Compacts the logs of h1 and h2 beyond that of h3, which is down. Needs {@link #smallLogBudget}. */
    static void compactPast(Fleet fleet) {
        long index = fleet.write(1).index();
        for (int i = 0; i < 20; i++) {
            fleet.await(fleet.host(1).propose(1, new byte[1000], Fleet.TIMEOUT, Routing.FORWARD));
        }
        fleet.stage.runFor(15_000);
        fleet.compact(1, 2);
        fleet.until(() -> fleet.host(1).info(1).firstIndex() > index);
    }

    static void smallLogBudget(String host, NodeHostConfig.Builder config) {
        config.engine(EngineConfig.DEFAULT.withLogBudgetBytes(4000));
    }
}
