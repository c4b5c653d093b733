package io.flotilla.example.kv.http;

import io.flotilla.example.kv.server.ClientTimeouts;

/**
 * Limits on HTTP clients.
 *
 * @param lineBytes maximum size of the request line
 * @param headerBytes maximum size of all headers
 * @param bodyBytes maximum size of the body
 * @param connections maximum open connections; beyond this the longest-idle one is closed, or the new one if none is
 *     idle
 * @param requestMs timeout from the first byte of a request to its last
 * @param idleMs timeout between a response and the next request
 * @param writeMs timeout for the client to read a response
 */
public record HttpLimits(
        int lineBytes, int headerBytes, int bodyBytes, int connections, int requestMs, int idleMs, int writeMs) {
    /** The limits of a node. The body fits the largest value with every byte percent-encoded. */
    public static final HttpLimits DEFAULT =
            new HttpLimits(4 * 1024, 8 * 1024, 3 * 1024 * 1024 + 4 * 1024, 1024, 20_000, 60_000, 40_000);

    ClientTimeouts timeouts() {
        return new ClientTimeouts(requestMs, idleMs, writeMs);
    }

    public HttpLimits withBodyBytes(int bytes) {
        return new HttpLimits(lineBytes, headerBytes, bytes, connections, requestMs, idleMs, writeMs);
    }

    /** Makes room for a watch cursor in the request line and in the headers, if it could take more than half a line. */
    public HttpLimits withCursorBytes(int bytes) {
        int extra = bytes > lineBytes / 2 ? bytes : 0;
        return new HttpLimits(
                lineBytes + extra, headerBytes + extra, bodyBytes, connections, requestMs, idleMs, writeMs);
    }

    public HttpLimits withTimeoutsMs(int request, int idle, int write) {
        return new HttpLimits(lineBytes, headerBytes, bodyBytes, connections, request, idle, write);
    }

    public HttpLimits withConnections(int count) {
        return new HttpLimits(lineBytes, headerBytes, bodyBytes, count, requestMs, idleMs, writeMs);
    }
}
