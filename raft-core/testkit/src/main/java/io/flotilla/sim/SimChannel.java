package io.flotilla.sim;

import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameChecksum;
import io.flotilla.codec.FrameCodec;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.ClientChannel;
import io.flotilla.spi.FrameParts;
import io.flotilla.testkit.TestFrames;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One end of a client's connection. As with TCP, frames arrive in order, and wait while the link is cut or the other
 * end does not read. Bandwidth is not limited.
 */
final class SimChannel implements ClientChannel {
    private static final int BUFFER_BYTES = 1 << 20;
    private static final long POLL_NS = 20_000_000;
    private static final byte[] FIN = {};

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Frame(byte[] bytes, long arrivalNs) {}

    private final World world;
    private final SimHost machine;
    private final ArrayDeque<Frame> inFlight = new ArrayDeque<>();
    private @Nullable Listener listener;
    private @Nullable SimChannel other;
    private BooleanSupplier isCut = () -> false;
    private long inFlightBytes;
    private boolean reading = true;
    private boolean closed;
    /** Whether its process or machine has ended without closing it. */
    private boolean vanished;

    SimChannel(World world, SimHost machine) {
        this.world = world;
        this.machine = machine;
    }

    void setListener(Listener events) {
        listener = events;
    }

    /** @param cut whether the path is cut, beyond the faults of the link between the two machines */
    void connect(SimChannel server, BooleanSupplier cut) {
        other = server;
        isCut = cut;
        server.other = this;
        server.isCut = cut;
    }

    boolean isClosed() {
        return closed;
    }

    @Override
    public void send(FrameParts frame) {
        if (!closed) {
            transmit(TestFrames.bytes(frame));
        }
    }

    @Override
    public boolean isWritable() {
        return inFlightBytes < BUFFER_BYTES;
    }

    @Override
    public void setReading(boolean reads) {
        reading = reads;
    }

    @Override
    public void close() {
        end("closed");
    }

    /** Closes this end, and tells its listener and the other end. */
    void end(String problem) {
        if (!closed) {
            closed = true;
            transmit(FIN);
            world.after(0, () -> {
                if (!vanished && listener != null) {
                    listener.onClosed(Cause.NETWORK, problem);
                }
            });
        }
    }

    /** Resets the connection: both ends are told, and the frames in flight are lost. */
    void reset() {
        inFlight.clear();
        end("reset");
        if (other != null) {
            other.inFlight.clear();
            other.end("reset");
        }
    }

    /** Ends with its process. Unless the end is {@code announced}, the other end is left half open. */
    void vanish(boolean announced) {
        vanished = true;
        if (announced) {
            end("its process has ended");
        } else {
            closed = true;
            inFlight.clear();
        }
    }

    private void transmit(byte[] bytes) {
        if (other == null) {
            return;
        }
        Link link = world.network().between(machine.index(), other.machine.index());
        long now = world.nowNs();
        long meanNs = world.shape().get(Setting.NET_US) * 1000;
        long arrivalNs = Math.max(now + meanNs / 2 + world.numbers().below(meanNs), link.clogUntilNs)
                + link.extraDelayNs(now)
                + world.shape().get(Setting.ROUND_TRIP_US) * 1000 / 2;
        inFlight.add(new Frame(bytes, arrivalNs));
        inFlightBytes += bytes.length;
        if (inFlight.size() == 1) {
            world.after(arrivalNs - now, this::deliver);
        }
    }

    private void deliver() {
        Frame next = inFlight.peek();
        SimChannel to = other;
        if (next == null || to == null || (to.closed && (closed || to.vanished))) {
            return;
        }
        long now = world.nowNs();
        Link link = world.network().between(machine.index(), to.machine.index());
        if (next.arrivalNs > now) {
            world.after(next.arrivalNs - now, this::deliver);
        } else if (isCut.getAsBoolean()
                || link.isCut(now)
                || link.isBlackHole(now)
                || to.machine.pausedUntilNs() > now
                || !to.reading) {
            world.after(POLL_NS, this::deliver);
        } else {
            inFlight.remove();
            boolean wasFull = !isWritable();
            inFlightBytes -= next.bytes.length;
            if (!inFlight.isEmpty()) {
                world.after(0, this::deliver);
            }
            to.receive(next.bytes);
            if (wasFull && isWritable() && !closed && listener != null) {
                listener.onWritable();
            }
        }
    }

    private void receive(byte[] bytes) {
        if (bytes.length == 0) {
            end("closed by the other side");
        } else if (!closed && listener != null) {
            ByteView frame = new ByteView(bytes);
            try {
                FrameCodec.checkFrame(frame, 0, bytes.length, new FrameChecksum());
                world.note(frame.getInt(FrameCodec.CRC_OFFSET));
                listener.onFrame(frame, 0, bytes.length);
                listener.onReceived();
            } catch (BadFrameException e) {
                end(String.valueOf(e.getMessage()));
            }
        }
    }
}
