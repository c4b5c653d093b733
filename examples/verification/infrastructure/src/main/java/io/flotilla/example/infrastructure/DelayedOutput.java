package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;

/**
 * Delivers the bytes of one connection after they have passed its lines and its latency. One thread writes, and another
 * runs it.
 */
final class DelayedOutput extends OutputStream implements Runnable {
    /** Like TCP's window, it blocks the sender of a receiver that does not read. */
    private static final int WINDOW_BYTES = 32 << 20;

    /** An empty packet ends the stream. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Packet(byte[] bytes, long dueNs) {}

    private final OutputStream target;
    private final long latencyNs;
    private final List<Line> lines;
    private final BlockingQueue<Packet> packets = new LinkedBlockingQueue<>();
    private final Semaphore window = new Semaphore(WINDOW_BYTES);
    private volatile boolean broken;

    DelayedOutput(OutputStream target, long latencyNs, List<Line> lines) {
        this.target = target;
        this.latencyNs = latencyNs;
        this.lines = lines;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
        window.acquireUninterruptibly(length);
        if (broken) {
            throw new IOException("the receiver has closed the connection");
        }
        long sentNs = System.nanoTime();
        for (Line line : lines) {
            sentNs = Math.max(sentNs, line.pass(length));
        }
        packets.add(new Packet(Arrays.copyOfRange(source, offset, offset + length), sentNs + latencyNs));
    }

    /** Waits until all bytes are delivered, or the receiver is gone. */
    @Override
    public void close() {
        packets.add(new Packet(new byte[0], 0));
        window.acquireUninterruptibly(WINDOW_BYTES);
    }

    @Override
    public void run() {
        try {
            for (Packet next = packets.take(); next.bytes.length > 0; next = packets.take()) {
                Line.sleepUntil(next.dueNs);
                target.write(next.bytes);
                window.release(next.bytes.length);
            }
        } catch (IOException | InterruptedException e) {
            broken = true;
            window.release(2 * WINDOW_BYTES);
        }
    }
}
