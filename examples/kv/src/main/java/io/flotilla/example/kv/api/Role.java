package io.flotilla.example.kv.api;

import io.flotilla.example.kv.store.KvBatch;
import java.util.List;
import java.util.Locale;

/** What a client may do. Each role includes those before it. */
public enum Role {
    NONE,
    READ,
    WRITE,
    ADMIN;

    /** Returns the role that may run these operations. */
    public static Role neededFor(List<KvBatch.Op> ops) {
        return ops.stream().allMatch(KvBatch.Op::isGet) ? READ : WRITE;
    }

    public boolean includes(Role other) {
        return compareTo(other) >= 0;
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
