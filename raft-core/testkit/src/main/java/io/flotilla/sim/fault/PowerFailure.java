package io.flotilla.sim.fault;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.List;

/** Crashes several hosts at once. Bit i of {@code hosts} is host i + 1. */
final class PowerFailure implements FaultKind {
    @Override
    public String name() {
        return "power-failure";
    }

    @Override
    public List<Parameter> parameters() {
        return List.of(Parameter.hosts(), Parameter.ms(1, 2000));
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        boolean any = false;
        for (SimHost host : world.hosts()) {
            if (((numbers[0] >> host.index()) & 1) != 0) {
                any |= host.isUp();
                host.crash();
                world.after(numbers[1] * Faults.MS, host::start);
            }
        }
        return any;
    }
}
