package io.flotilla.spi;

import org.agrona.DirectBuffer;

/**
 * Either end of a connection between a client and a server. It carries frames in both directions, in order. Handshakes,
 * keepalives and timeouts are its user's job. Thread safe; no method blocks or calls the listener.
 */
public interface ClientChannel {
    /** Sends a frame, whether or not the channel {@link #isWritable}. Copies the bytes. Ignored once it is closed. */
    void send(FrameParts frame);

    /**
     * Whether little enough is queued that another frame should be sent. After false, {@link Listener#onWritable} or
     * {@link Listener#onClosed} follows.
     */
    boolean isWritable();

    /** Stops or resumes reading from the network. Frames that were already read are still delivered. */
    void setReading(boolean reading);

    /** Closes the connection, or abandons the dial. Queued frames are sent only as far as the socket takes them now. */
    void close();

    /** Why a connection has ended. */
    enum Cause {
        /** It was closed, or the network has failed. */
        NETWORK,
        /** This end or the other does not accept a certificate or the address, so dialling again will not help. */
        REFUSED
    }

    /** The events of one connection. They run on the transport's threads, one at a time, and must not block. */
    interface Listener {
        /**
         * Delivers a frame of any type, handshakes included. Its header and checksum are verified. The buffer is valid
         * only during the call.
         *
         * @throws BadFrameException to close the connection
         */
        void onFrame(DirectBuffer buffer, int offset, int length) throws BadFrameException;

        /** Bytes have arrived, if only a part of a frame, and all complete frames were delivered. */
        void onReceived();

        /** The channel has become writable again. */
        void onWritable();

        /** The last event. It also follows {@link ClientChannel#close} and a failed dial. */
        void onClosed(Cause cause, String problem);
    }
}
