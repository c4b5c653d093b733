package io.flotilla.sim.fault;

import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.World;
import java.util.List;

/** Partitions the network in two. Bit i of {@code side} is host i + 1. */
final class Split implements FaultKind {
    @Override
    public String name() {
        return "split";
    }

    @Override
    public List<Parameter> parameters() {
        return List.of(Parameter.side(), Parameter.ms(10, 3000));
    }

    @Override
    public boolean isPossibleIn(Shape shape) {
        return shape.get(Setting.HOSTS) > 1;
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        return world.network().split(numbers[0], world.nowNs() + numbers[1] * Faults.MS);
    }
}
