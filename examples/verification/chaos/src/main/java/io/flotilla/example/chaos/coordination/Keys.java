package io.flotilla.example.chaos.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.api.KeyGroups;

/** The keys of the workload. They share one prefix, and have one tag per group. */
final class Keys {
    static final String PREFIX = "co/";

    private static final KeyGroups GROUPS = new KeyGroups(Deployment.GROUPS, true);

    private Keys() {}

    static String of(int group, String name) {
        for (int tag = 0; ; tag++) {
            String key = PREFIX + "{" + tag + "}/" + name;
            if (groupOf(key) == group) {
                return key;
            }
        }
    }

    static int groupOf(String key) {
        return (int) GROUPS.groupOf(key.getBytes(UTF_8));
    }

    static boolean isAccount(String key) {
        return key.contains("/account/");
    }

    /** Whether every write of this key has a TTL. */
    static boolean mustExpire(String key) {
        return key.contains("/ttl/") || key.endsWith("/lock");
    }
}
