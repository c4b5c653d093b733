package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Finds ports for local processes. */
public final class Ports {
    private static final int BLOCK = 1_000;
    private static final int FIRST = 24_000 + Integer.getInteger("fork.number", 0) % 8 * BLOCK;
    private static final AtomicInteger NEXT = new AtomicInteger();

    private Ports() {}

    /** Returns distinct loopback ports that are currently free. */
    public static List<Integer> free(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        List<Integer> ports = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                held.add(socket);
                ports.add(socket.getLocalPort());
            }
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
        return ports;
    }

    /**
     * As {@link #free}, for tests that bind the ports much later. These lie below the ephemeral range, from which any
     * socket could take them first, and each of Surefire's JVMs has its own block.
     */
    public static List<Integer> nonEphemeral(int count) throws IOException {
        List<Integer> ports = new ArrayList<>();
        for (int tries = 1; ports.size() < count; tries++) {
            try (ServerSocket socket =
                    new ServerSocket(FIRST + NEXT.getAndIncrement() % BLOCK, 1, InetAddress.getLoopbackAddress())) {
                ports.add(socket.getLocalPort());
            } catch (IOException inUse) {
                if (tries >= BLOCK) {
                    throw inUse;
                }
            }
        }
        return ports;
    }
}
