package io.flotilla.example.kv;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds distinct loopback ports that are not in use. They lie below the ephemeral range, from which any socket could take
 * them before the test does, and each of Surefire's JVMs has its own block.
 */
final class FreePorts {
    private static final int BLOCK = 1_000;
    private static final int FIRST = 24_000 + Integer.getInteger("fork.number", 0) % 8 * BLOCK;
    private static final AtomicInteger NEXT = new AtomicInteger();

    private FreePorts() {}

    static List<Integer> find(int count) throws IOException {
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
