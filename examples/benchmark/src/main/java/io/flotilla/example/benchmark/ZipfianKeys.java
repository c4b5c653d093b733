package io.flotilla.example.benchmark;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;
import java.util.HexFormat;

/** Keys with YCSB's Zipfian distribution. The Go program {@code peers/kvload/storeload} has the same. Thread safe. */
final class ZipfianKeys {
    private static final double EXPONENT = 0.99;
    /** Odd, so each rank gets its own key. It spreads the popular keys over the ranges of a store. */
    private static final int SCRAMBLE = 0x9e3779b1;

    private final double[] cumulative;

    ZipfianKeys(int count) {
        cumulative = new double[count];
        double sum = 0;
        for (int rank = 0; rank < count; rank++) {
            sum += Math.pow(rank + 1.0, -EXPONENT);
            cumulative[rank] = sum;
        }
    }

    /** Returns eight hexadecimal digits. Rank 0 is the most popular. */
    static byte[] keyOf(int rank) {
        return HexFormat.of().toHexDigits(rank * SCRAMBLE).getBytes(US_ASCII);
    }

    /** @param uniform from 0, and below 1 */
    int rankAt(double uniform) {
        int found = Arrays.binarySearch(cumulative, uniform * cumulative[cumulative.length - 1]);
        return found >= 0 ? found : -found - 1;
    }
}
