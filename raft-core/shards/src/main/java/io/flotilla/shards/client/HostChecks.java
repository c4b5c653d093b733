package io.flotilla.shards.client;

import io.flotilla.GroupCaller;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The check of payloads for each host that runs a service. No gateway sees a host's own calls, so {@code
 * Shards.of(host)} runs the check. Thread safe.
 */
public final class HostChecks {
    /** Gets each request, and whether it is a command. It throws to refuse the request. */
    @FunctionalInterface
    public interface Check {
        void run(byte[] request, boolean command);
    }

    private static final Map<GroupCaller, AtomicReference<Check>> CHECKS =
            Collections.synchronizedMap(new WeakHashMap<>());

    private HostChecks() {}

    /** The returned check sees each later {@link #set}, because a caller can exist before the service starts. */
    public static Check of(GroupCaller host) {
        AtomicReference<Check> current = slotOf(host);
        return (request, command) -> Objects.requireNonNull(current.get()).run(request, command);
    }

    /** @param check must not refer to the host, which would then never be collected */
    public static void set(GroupCaller host, Check check) {
        slotOf(host).set(check);
    }

    private static AtomicReference<Check> slotOf(GroupCaller host) {
        return CHECKS.computeIfAbsent(host, any -> new AtomicReference<>((request, command) -> {}));
    }
}
