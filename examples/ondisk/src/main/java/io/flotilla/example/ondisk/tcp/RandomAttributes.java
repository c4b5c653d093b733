package io.flotilla.example.ondisk.tcp;

import io.flotilla.example.ondisk.thrift.RaftAttribute;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** Generates attributes of about 2 KB in Thrift. The seed fixes everything but their timestamps. */
final class RandomAttributes {
    private static final String CHARACTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private static final int NAME_LENGTH = 20;

    private final SplittableRandom random;

    RandomAttributes(long seed) {
        random = new SplittableRandom(seed);
    }

    List<RaftAttribute> next(int count) {
        List<RaftAttribute> attributes = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            attributes.add(next());
        }
        return attributes;
    }

    RaftAttribute next() {
        List<Integer> ages = new ArrayList<>();
        for (int i = random.nextInt(1, 101); i > 0; i--) {
            ages.add(random.nextInt(1, 201));
        }
        Map<String, String> locations = new HashMap<>();
        for (int i = random.nextInt(1, 51); i > 0; i--) {
            locations.put(name(), name());
        }
        long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        return new RaftAttribute(random.nextInt(1_000_000, 2_000_000), name(), ages, locations, now);
    }

    private String name() {
        StringBuilder name = new StringBuilder(NAME_LENGTH);
        for (int i = 0; i < NAME_LENGTH; i++) {
            name.append(CHARACTERS.charAt(random.nextInt(CHARACTERS.length())));
        }
        return name.toString();
    }
}
