package io.flotilla.transport;

/** Why a connection was closed or refused. See {@link NettyTransport#closeCounts}. */
public enum CloseReason {
    /** The peer sent a malformed or unexpected frame. */
    BAD_FRAME,
    /** One side rejected the other's handshake. */
    HANDSHAKE_REFUSED,
    /** The handshake timed out. */
    HANDSHAKE_TIMEOUT,
    /** The rest of a frame stopped arriving, or the peer stopped reading. */
    STALLED,
    /** The peer's keepalives or progress reports stopped arriving. */
    SILENT,
    /** More connections than allowed. */
    TOO_MANY,
    /** TLS failed: no certificate, a wrong one, or not TLS at all. */
    TLS,
    /** A network error, such as a reset or a refused connection. */
    IO,
    /** There was no memory for received data, or for a client's frames. */
    NO_MEMORY,
    /** The other side closed. */
    PEER_CLOSED,
    /** The same host connected again, or a new process of it did. */
    SUPERSEDED,
    /** The peer's address changed. */
    ADDRESS_CHANGED,
    /** Flotilla threw an unexpected exception. */
    INTERNAL,
    /** This transport was closed, or this host has closed a client's connection. */
    SHUTDOWN
}
