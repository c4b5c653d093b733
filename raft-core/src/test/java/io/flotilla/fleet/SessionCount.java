package io.flotilla.fleet;

import io.flotilla.NodeHost;
import io.flotilla.host.assembly.HostAssembly;
import java.lang.reflect.Field;
import java.util.Objects;

/** Counts the sessions of a replica, which no public call reports. */
public final class SessionCount {
    /** The size of a session in the encoded table. */
    private static final int SESSION_BYTES = 168;

    private SessionCount() {}

    public static int of(NodeHost host, long groupId) {
        try {
            Field assembly = NodeHost.class.getDeclaredField("host");
            assembly.setAccessible(true);
            var replica = ((HostAssembly) assembly.get(host)).replicas.member(groupId);
            return Objects.requireNonNull(replica).machine().encodeSessions().length / SESSION_BYTES;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }
}
