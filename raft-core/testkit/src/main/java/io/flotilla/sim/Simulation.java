package io.flotilla.sim;

import io.flotilla.sim.liveness.Liveness;
import io.flotilla.sim.work.Clients;
import io.flotilla.sim.work.Workload;
import java.util.List;

/** Runs a scenario: a fault-injection phase that checks safety, then a recovery phase that checks liveness. */
public final class Simulation {
    private static final long STARTS_WITHIN_NS = 5_000_000;
    /** The fault-injection phase ends early after this long without an event. */
    private static final long LULL_NS = 600_000_000_000L;

    private Simulation() {}

    /**
     * Runs the scenario with the default setup.
     *
     * @throws Violation if an invariant is violated
     */
    public static RunReport run(Scenario scenario) {
        return run(scenario, Setup.USUAL);
    }

    /** As {@link #run(Scenario)}, with a custom setup. */
    public static RunReport run(Scenario scenario, Setup setup) {
        World world = new World(scenario, setup);
        try {
            return run(world, setup);
        } finally {
            world.end();
        }
    }

    private static RunReport run(World world, Setup setup) {
        Scenario scenario = world.scenario();
        Workload workload = setup.workload().get();
        Clients clients = new Clients(world, workload, scenario.seed() ^ 0xC11E_2175L);
        world.onHostLost(clients::onHostLost);
        for (SimHost host : world.hosts()) {
            world.after(world.numbers().below(STARTS_WITHIN_NS), host::start);
        }
        clients.start();
        FeatureAdmin admin = new FeatureAdmin(world);
        admin.start();
        injectFaults(world);
        admin.stop();
        if (!scenario.shape().is(Setting.FOUNDING)) {
            new Liveness(world, clients, workload).run();
        }
        boolean judged = workload.finished(world);
        return new RunReport(
                scenario.seed(),
                world.events(),
                world.faults(),
                world.passedNs(),
                clients.succeeded(),
                judged,
                world.hash());
    }

    private static void injectFaults(World world) {
        List<Fault> faults = world.scenario().faults();
        long events = world.shape().get(Setting.EVENTS);
        int next = 0;
        long counted = 0;
        long countedNs = world.nowNs();
        while (world.events() < events && world.nowNs() - countedNs < LULL_NS && world.step()) {
            if (world.events() != counted) {
                counted = world.events();
                countedNs = world.nowNs();
            }
            while (next < faults.size() && faults.get(next).atEvent() <= world.events()) {
                world.onFault(faults.get(next++));
            }
        }
    }
}
