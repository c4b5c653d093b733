package io.flotilla.fleet;

import io.flotilla.NodeHost;
import io.flotilla.codec.Handshake;
import io.flotilla.host.assembly.HostAssembly;
import java.lang.reflect.Field;

/** Reads a host's record of its peers' application versions, which the API shows only in errors. */
public final class KnownVersions {
    public static final int UNKNOWN = -1;

    private KnownVersions() {}

    /** The version from the peer's own handshake or from a report; {@link #UNKNOWN} if there is neither. */
    public static int of(NodeHost host, String peer) {
        try {
            Field field = NodeHost.class.getDeclaredField("host");
            field.setAccessible(true);
            long features = ((HostAssembly) field.get(host))
                    .engine
                    .network()
                    .incarnations()
                    .reportedFeaturesOf(peer);
            return features == 0 ? UNKNOWN : Handshake.applicationVersion(features);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("NodeHost has no field host", e);
        }
    }
}
