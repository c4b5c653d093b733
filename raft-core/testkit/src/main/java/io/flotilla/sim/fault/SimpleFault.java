package io.flotilla.sim.fault;

import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;

/** A kind of fault that is defined by a lambda. See {@link HostFaults} and {@link LinkFaults}. */
record SimpleFault(String name, List<Parameter> parameters, Predicate<Shape> isPossible, Injection injection)
        implements FaultKind {
    /** As {@link FaultKind#inject}. */
    interface Injection {
        boolean into(World world, long[] numbers);
    }

    /** A fault of a host. {@code own} are the remaining parameters. */
    interface ToHost {
        boolean happen(World world, SimHost host, long[] own);
    }

    /** A fault of the link between two distinct hosts. {@code own} are the remaining parameters. */
    interface BetweenHosts {
        boolean happen(World world, long from, long to, long[] own);
    }

    static SimpleFault host(String name, ToHost fault, Parameter... own) {
        return new SimpleFault(
                name,
                with(List.of(Parameter.host("host")), own),
                shape -> true,
                (world, numbers) -> fault.happen(world, world.host(numbers[0]), after(1, numbers)));
    }

    static SimpleFault link(String name, BetweenHosts fault, Parameter... own) {
        return new SimpleFault(
                name,
                with(List.of(Parameter.host("from-host"), Parameter.host("to-host")), own),
                SimpleFault::hasOthers,
                (world, numbers) ->
                        numbers[0] != numbers[1] && fault.happen(world, numbers[0], numbers[1], after(2, numbers)));
    }

    /** Returns a copy that is possible only in these shapes. */
    SimpleFault in(Predicate<Shape> worlds) {
        return new SimpleFault(name, parameters, isPossible.and(worlds), injection);
    }

    static boolean hasOthers(Shape shape) {
        return shape.get(Setting.HOSTS) > 1;
    }

    @Override
    public boolean isPossibleIn(Shape shape) {
        return isPossible.test(shape);
    }

    @Override
    public boolean inject(World world, long[] numbers) {
        return injection.into(world, numbers);
    }

    private static List<Parameter> with(List<Parameter> first, Parameter... own) {
        List<Parameter> all = new ArrayList<>(first);
        all.addAll(List.of(own));
        return List.copyOf(all);
    }

    private static long[] after(int count, long[] numbers) {
        return Arrays.copyOfRange(numbers, count, numbers.length);
    }
}
