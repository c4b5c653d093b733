package io.flotilla.example.benchmark;

import java.util.Arrays;
import java.util.SplittableRandom;

/** Picks groups at random, uniformly or by Zipf's law with exponent 1. Not thread safe. */
final class GroupPicker {
    private final SplittableRandom random = new SplittableRandom(1);
    private final int groups;
    /** The cumulative weights of the groups; empty for a uniform choice. */
    private final double[] weights;

    GroupPicker(int groups, boolean zipf) {
        this.groups = groups;
        this.weights = new double[zipf ? groups : 0];
        double sum = 0;
        for (int g = 0; g < weights.length; g++) {
            sum += 1.0 / (g + 1);
            weights[g] = sum;
        }
    }

    /** Returns a group, counted from 0. */
    int next() {
        if (weights.length == 0) {
            return random.nextInt(groups);
        }
        int found = Arrays.binarySearch(weights, random.nextDouble(weights[groups - 1]));
        return found < 0 ? -found - 1 : found;
    }
}
