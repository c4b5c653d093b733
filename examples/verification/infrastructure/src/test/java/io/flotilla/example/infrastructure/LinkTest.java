package io.flotilla.example.infrastructure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LinkTest {
    @Test
    void aSlowLinkDeliversAllBytesInOrderAndNotEarly() throws IOException {
        Infrastructure slow = new Infrastructure();
        slow.roundTripMs = 200;
        slow.bandwidthMbit = 4;
        byte[] sent = new byte[50_000];
        new Random(1).nextBytes(sent);
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket server = new ServerSocket(0, 1, loopback);
                Link link = slow.link("a", "b", 0, server.getLocalPort())) {
            long startNs = System.nanoTime();
            try (Socket sender = new Socket(loopback, link.port())) {
                sender.getOutputStream().write(sent);
            }
            try (Socket receiver = server.accept()) {
                assertThat(receiver.getInputStream().readAllBytes()).isEqualTo(sent);
            }
            assertThat(Duration.ofNanos(System.nanoTime() - startNs))
                    .isGreaterThanOrEqualTo(Duration.ofMillis(100 + 100));
        }
    }
}
