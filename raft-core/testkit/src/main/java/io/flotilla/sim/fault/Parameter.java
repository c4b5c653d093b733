package io.flotilla.sim.fault;

import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;

/**
 * A numeric parameter of a fault.
 *
 * @param name its name in a scenario file. One that ends in {@code host}, or is {@code hosts}, {@code side}, {@code
 *     learners} or {@code group}, is drawn from the scenario's hosts or groups
 * @param min the smallest value
 * @param max the largest value
 */
public record Parameter(String name, long min, long max) {
    private static final int ALL_HOSTS = 8;
    private static final int ALL_GROUPS = 128;
    private static final long LEARNING_PERCENT = 30;

    /** A host, by number from 1. */
    public static Parameter host(String name) {
        return new Parameter(name, 1, ALL_HOSTS + 1);
    }

    /** Some hosts, at least one: bit i is host i + 1. */
    public static Parameter hosts() {
        return new Parameter("hosts", 1, (1L << (ALL_HOSTS + 1)) - 1);
    }

    /** Some hosts, or none: bits as in {@link #hosts}. */
    public static Parameter learners() {
        return new Parameter("learners", 0, (1L << (ALL_HOSTS + 1)) - 1);
    }

    /** One side of a partition, with bits as in {@link #hosts}. */
    public static Parameter side() {
        return new Parameter("side", 1, (1L << (ALL_HOSTS + 1)) - 1);
    }

    /** A group, from 1. */
    public static Parameter group() {
        return new Parameter("group", 1, ALL_GROUPS);
    }

    /** A duration. */
    public static Parameter ms(long min, long max) {
        return new Parameter("ms", min, max);
    }

    public long draw(Shape shape, SeededNumbers numbers) {
        if (name.endsWith("host")) {
            return 1 + numbers.below(shape.get(Setting.HOSTS));
        }
        if (name.equals("hosts") || name.equals("side")) {
            long all = (1L << shape.get(Setting.HOSTS)) - 1;
            return 1 + numbers.below(name.equals("side") ? Math.max(1, all - 1) : all);
        }
        if (name.equals("learners")) {
            return numbers.chance(LEARNING_PERCENT) ? numbers.below(1L << shape.get(Setting.HOSTS)) : 0;
        }
        if (name.equals("group")) {
            return 1 + numbers.below(shape.get(Setting.GROUPS));
        }
        if (name.endsWith("ms") && max >= 4 * min) {
            return numbers.skewed(min, max);
        }
        return min + numbers.below(max - min + 1);
    }
}
