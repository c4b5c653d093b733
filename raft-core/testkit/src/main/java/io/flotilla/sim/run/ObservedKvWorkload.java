package io.flotilla.sim.run;

import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.World;
import io.flotilla.sim.work.KvWorkload;
import io.flotilla.sim.work.Operation;
import io.flotilla.sim.work.Workload;

/** The key-value workload, for tests that override a method to observe the run. */
abstract class ObservedKvWorkload implements Workload {
    private final Workload kv = new KvWorkload();

    @Override
    public Operation next(World world, SeededNumbers numbers) {
        return kv.next(world, numbers);
    }

    @Override
    public Operation probe(World world, long group) {
        return kv.probe(world, group);
    }

    @Override
    public Operation look(World world, long group) {
        return kv.look(world, group);
    }

    @Override
    public void called(World world, Operation operation) {
        kv.called(world, operation);
    }

    @Override
    public void ended(World world, Operation operation) {
        kv.ended(world, operation);
    }

    @Override
    public Operation large(World world, long group) {
        return kv.large(world, group);
    }

    @Override
    public boolean finished(World world) {
        return kv.finished(world);
    }
}
