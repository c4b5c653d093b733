package io.flotilla.sim.fault;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.List;
import java.util.function.Consumer;

/**
 * Ends a process, and restarts it later.
 *
 * @param how a power failure ({@link SimHost#crash}), a kill ({@link SimHost#kill}) or a graceful close ({@link
 *     SimHost#close})
 */
record ProcessEnds(String name, Consumer<SimHost> how) implements FaultKind {
    @Override
    public List<Parameter> parameters() {
        return List.of(Parameter.host("host"), Parameter.ms(1, 3000));
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        SimHost host = world.host(numbers[0]);
        boolean ends = host.isUp();
        how.accept(host);
        world.after(numbers[1] * Faults.MS, host::start);
        return ends;
    }
}
