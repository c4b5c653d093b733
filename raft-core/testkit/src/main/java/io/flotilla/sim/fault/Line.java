package io.flotilla.sim.fault;

import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.World;
import java.util.List;

/** Every host reaches only those whose numbers are next to its own. */
final class Line implements FaultKind {
    @Override
    public String name() {
        return "line";
    }

    @Override
    public List<Parameter> parameters() {
        return List.of(Parameter.ms(10, 3000));
    }

    @Override
    public boolean isPossibleIn(Shape shape) {
        return shape.get(Setting.HOSTS) > 2;
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        int hosts = world.hosts().size();
        for (int a = 1; a <= hosts; a++) {
            for (int b = 1; b <= hosts; b++) {
                if (Math.abs(a - b) > 1) {
                    world.network().link(a, b).cut(world.nowNs() + numbers[0] * Faults.MS);
                }
            }
        }
        return true;
    }
}
