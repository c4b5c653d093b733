package io.flotilla.spi;

/** A peer's handshake was rejected. */
public final class HandshakeRefusedException extends Exception {
    /** The reason for the rejection. Its code is sent to the peer. */
    public enum Reason {
        MALFORMED(1),
        VERSION(2),
        DEPLOYMENT(3),
        HOST(4),
        STORE_INCARNATION(5),
        CERTIFICATE(6),
        LIMITS(7),
        /** The server accepts no clients, or not this one. */
        ACCESS(8);

        private final int code;

        Reason(int code) {
            this.code = code;
        }

        public int code() {
            return code;
        }
    }

    private final Reason reason;

    /** @param message includes the local and the remote values */
    public HandshakeRefusedException(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
