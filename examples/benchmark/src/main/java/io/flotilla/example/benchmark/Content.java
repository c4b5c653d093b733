package io.flotilla.example.benchmark;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/** The content of the benchmark's commands. */
enum Content {
    ZEROS,
    JSON,
    RANDOM;

    private static final byte[] RECORD = ("{\"orderId\":######,\"customer\":\"user-####\",\"status\":\"confirmed\","
                    + "\"currency\":\"EUR\",\"amount\":###.##,\"createdAt\":\"2026-03-14T09:##:##Z\"},")
            .getBytes(StandardCharsets.US_ASCII);

    /** Returns a new payload. In JSON, each {@code #} of the repeated record becomes a random digit. */
    byte[] create(int length, long seed) {
        byte[] payload = new byte[length];
        if (this == RANDOM) {
            new SplittableRandom(seed).nextBytes(payload);
        } else if (this == JSON) {
            SplittableRandom random = new SplittableRandom(seed);
            for (int start = 0; start < length; start += RECORD.length) {
                for (int i = 0; i < Math.min(RECORD.length, length - start); i++) {
                    payload[start + i] = RECORD[i] == '#' ? (byte) ('0' + random.nextInt(10)) : RECORD[i];
                }
            }
        }
        return payload;
    }
}
