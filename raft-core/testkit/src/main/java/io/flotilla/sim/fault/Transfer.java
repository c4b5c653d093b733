package io.flotilla.sim.fault;

import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.List;

/** Requests a leadership transfer, and optionally a competing one to another replica. */
final class Transfer implements FaultKind {

    @Override
    public String name() {
        return "transfer";
    }

    @Override
    public List<Parameter> parameters() {
        return List.of(
                Parameter.host("host"),
                Parameter.group(),
                new Parameter("replica", 1, 7),
                new Parameter("twice", 0, 1),
                Parameter.ms(20, 2000));
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        SimHost host = world.host(numbers[0]);
        long timeoutNs = numbers[4] * Faults.MS;
        long known = world.facts().group(numbers[1]).highestReplicaId();
        long target = 1 + numbers[2] % known;
        boolean asked = host.transfer(numbers[1], target, timeoutNs);
        if (numbers[3] == 1) {
            host.transfer(numbers[1], 1 + target % known, timeoutNs);
        }
        return asked;
    }
}
