package io.flotilla.sim;

import io.flotilla.sim.fault.FaultKind;
import io.flotilla.sim.fault.Faults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Everything that determines a simulation: a seed, the shape of the world, and the faults. The same scenario always
 * gives the same run.
 *
 * @param seed for delays, elections and clients
 * @param shape of the world
 * @param faults in event order
 */
public record Scenario(long seed, Shape shape, List<Fault> faults) {
    /** Incremented whenever a seed would produce a different run. */
    public static final int VERSION = 12;

    private static final int MIN_FAULTS = 60;
    private static final int MAX_FAULTS = 220;

    public Scenario {
        faults = List.copyOf(faults);
    }

    /** The scenario of a seed. It uses swarm testing: a random subset of the fault kinds, with random intensities. */
    public static Scenario ofSeed(long seed, long events) {
        SeededNumbers numbers = new SeededNumbers(seed ^ 0x5C3A_9D17L);
        return drawFaults(seed, Swarm.draw(numbers).with(Setting.EVENTS, events), numbers);
    }

    /** As {@link #ofSeed}, with a random, non-empty selection of sessions, leases and witnesses. */
    public static Scenario ofSeedWithFeatures(long seed, long events) {
        SeededNumbers numbers = new SeededNumbers(seed ^ 0x0FEA_70E5L);
        return drawFaults(seed, Swarm.drawFeatures(numbers, Swarm.draw(numbers)).with(Setting.EVENTS, events), numbers);
    }

    /** As {@link #ofSeed} or {@link #ofSeedWithFeatures}, with {@link FiniteResources finite resources}. */
    public static Scenario ofSeedWithFiniteResources(long seed, long events) {
        SeededNumbers numbers = new SeededNumbers(seed ^ 0x0F11_17E5L);
        Shape shape = Swarm.draw(numbers);
        shape = numbers.chance(50) ? Swarm.drawFeatures(numbers, shape) : shape;
        return drawFaults(seed, FiniteResources.draw(numbers, shape).with(Setting.EVENTS, events), numbers);
    }

    /** Sets {@link Setting#DEFERRAL} for four of every eight seeds.
     */
    public static Shape withDeferralOf(long seed, Shape shape) {
        return shape.with(Setting.DEFERRAL, Math.floorMod(seed, 8) / 4);
    }

    private static Scenario drawFaults(long seed, Shape drawn, SeededNumbers numbers) {
        Shape shape = withDeferralOf(seed, drawn);
        long events = shape.get(Setting.EVENTS);
        List<FaultKind> kinds = new ArrayList<>();
        long keepPercent = 15 + numbers.below(70);
        for (FaultKind kind : Faults.ALL) {
            boolean isPoint = shape.changesMembers() && kind.name().equals("reconfigure");
            if (kind.isPossibleIn(shape) && (numbers.chance(keepPercent) || isPoint)) {
                kinds.add(kind);
            }
        }
        if (kinds.isEmpty()) {
            kinds.add(Faults.ALL.get(0));
        }
        long[] weights = new long[kinds.size()];
        long total = 0;
        for (int i = 0; i < weights.length; i++) {
            weights[i] = 1 + numbers.below(10);
            total += weights[i];
        }
        long count = MIN_FAULTS + numbers.below(MAX_FAULTS - MIN_FAULTS);
        count = Math.max(1, count * events / 20_000);
        List<Fault> faults = new ArrayList<>();
        for (long i = 0; i < count; i++) {
            FaultKind kind = kinds.get(weighted(weights, numbers.below(total)));
            faults.add(Fault.draw(numbers.below(events), kind, shape, numbers));
        }
        faults.sort(Comparator.comparingLong(Fault::atEvent));
        return new Scenario(seed, shape, faults);
    }

    private static int weighted(long[] weights, long dice) {
        long left = dice;
        for (int i = 0; i < weights.length; i++) {
            left -= weights[i];
            if (left < 0) {
                return i;
            }
        }
        return weights.length - 1;
    }

    /** Returns a copy with other faults. */
    public Scenario withFaults(List<Fault> others) {
        return new Scenario(seed, shape, others);
    }

    /** Returns a copy with another shape, without the faults that do not fit it. */
    public Scenario withShape(Shape other) {
        return new Scenario(
                seed, other, faults.stream().filter(fault -> fault.fits(other)).toList());
    }
}
