package io.flotilla.sim.fault;

import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.World;
import java.util.List;

/** A partition whose sides both reach one bridge host. Bit i of {@code side} is host i + 1. */
final class Bridge implements FaultKind {
    @Override
    public String name() {
        return "bridge";
    }

    @Override
    public List<Parameter> parameters() {
        return List.of(Parameter.host("host"), Parameter.side(), Parameter.ms(10, 3000));
    }

    @Override
    public boolean isPossibleIn(Shape shape) {
        return shape.get(Setting.HOSTS) > 2;
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        boolean cut = false;
        int hosts = world.hosts().size();
        for (int a = 1; a <= hosts; a++) {
            for (int b = 1; b <= hosts; b++) {
                boolean apart = ((numbers[1] >> (a - 1)) & 1) != ((numbers[1] >> (b - 1)) & 1);
                if (apart && a != numbers[0] && b != numbers[0]) {
                    world.network().link(a, b).cut(world.nowNs() + numbers[2] * Faults.MS);
                    cut = true;
                }
            }
        }
        return cut;
    }
}
