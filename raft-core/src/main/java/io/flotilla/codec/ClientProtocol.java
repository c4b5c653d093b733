package io.flotilla.codec;

import io.flotilla.ClusterId;
import io.flotilla.config.Limits;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.model.internal.StorePoint;
import org.jspecify.annotations.Nullable;

/**
 * The constants of a connection on {@link Lane#CLIENT}. After the handshakes, the client sends REQUEST frames and the
 * server RESPONSE frames. A frame without records is a keepalive.
 */
public final class ClientProtocol {
    /** In place of a group uid: the server forwards the request if it does not lead the group. */
    public static final long FORWARD = 0;

    /** In place of a group uid: the server refuses the request unless it leads the group. */
    public static final long LEADER_ONLY = 1;

    /** A frame ends after this many bytes, and longer commands, queries and results travel in pieces of this size. */
    public static final int PIECE_BYTES = 64 << 10;

    /** The most requests in one frame. */
    public static final int MAX_REQUESTS_PER_FRAME = 512;

    /** What a request counts against the window of its connection, beyond its payload. */
    public static final int REQUEST_OVERHEAD_BYTES = 256;

    /** A server closes a connection on which nothing has arrived for this long. */
    public static final long IDLE_TIMEOUT_NS = 30_000_000_000L;

    private ClientProtocol() {}

    /** What a run counts against the window of its connection: as much as its single commands. */
    public static long weight(RunCommands run) {
        return run.entriesLength() + (long) run.count() * REQUEST_OVERHEAD_BYTES;
    }

    /** The value that a client's request has in place of a group uid. */
    public static long routingFlag(boolean leaderOnly) {
        return leaderOnly ? LEADER_ONLY : FORWARD;
    }

    /** Whether a server must refuse this request of a client unless it leads the group. */
    public static boolean isLeaderOnly(HostRequest request) {
        return request.groupUid() != FORWARD;
    }

    /**
     * The handshake of either end.
     *
     * @param name the name of the client, or the host id of the server
     * @param cluster a server's cluster id
     */
    public static byte[] handshake(String deployment, String name, long features, @Nullable ClusterId cluster) {
        return HandshakeCodec.encode(new Handshake(
                Handshake.MIN_LEVEL,
                Handshake.LEVEL,
                deployment,
                name,
                0,
                0,
                Lane.CLIENT,
                Limits.MAX_FRAME_BYTES,
                features,
                name,
                "",
                StorePoint.NONE,
                StorePoint.NONE,
                cluster,
                0));
    }
}
