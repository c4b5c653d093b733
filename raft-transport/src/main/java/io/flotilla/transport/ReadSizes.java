package io.flotilla.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;

/**
 * Limits how much one accepted connection reads per poll. Netty keeps a channel's first allocator, so the limit is
 * lowered in place when the connection turns out to be a client's. Owned by the event loop.
 */
final class ReadSizes extends AdaptiveRecvByteBufAllocator {
    private static final int MIN_READ_BYTES = 2 << 10;
    private static final int FIRST_READ_BYTES = 16 << 10;
    private static final int MAX_READ_BYTES = 256 << 10;

    /**
     * The maximum socket reads per poll. It must be high enough to move a backlog into the engine's queue. Only there
     * can the engine see the backlog, postpone its timeouts, and let host-level heartbeats (pulses) overtake it.
     */
    private static final int READS_PER_POLL = 16;

    /** Also bounds the buffer that the TLS handler keeps for a partial record. */
    private static final int MAX_CLIENT_READ_BYTES = 32 << 10;

    private static final int CLIENT_READS_PER_POLL = 2;

    private int maxReadBytes = MAX_READ_BYTES;

    ReadSizes() {
        super(MIN_READ_BYTES, FIRST_READ_BYTES, MAX_READ_BYTES);
        maxMessagesPerRead(READS_PER_POLL);
    }

    /** Lowers the limit, so that a flood from a client leaves the event loop to the peers. */
    void limitToClient() {
        maxReadBytes = MAX_CLIENT_READ_BYTES;
        maxMessagesPerRead(CLIENT_READS_PER_POLL);
    }

    @Override
    public ExtendedHandle newHandle() {
        return new Limited((ExtendedHandle) super.newHandle());
    }

    private final class Limited extends DelegatingHandle implements ExtendedHandle {
        private final ExtendedHandle adaptive;

        Limited(ExtendedHandle adaptive) {
            super(adaptive);
            this.adaptive = adaptive;
        }

        @Override
        public int guess() {
            return Math.min(adaptive.guess(), maxReadBytes);
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            return allocator.ioBuffer(guess());
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
            return adaptive.continueReading(maybeMoreData);
        }
    }
}
