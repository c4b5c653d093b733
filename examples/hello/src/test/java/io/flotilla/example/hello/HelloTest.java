package io.flotilla.example.hello;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HelloTest {
    @Test
    void aGreetingProposedOnOneHostIsReadOnAnother(@TempDir Path directory) throws IOException {
        Map<String, String> addresses = freeAddresses();
        assertThat(Hello.run(directory, addresses)).isEqualTo("hello, world");
        assertThat(Hello.run(directory, addresses))
                .as("the same hosts once more")
                .isEqualTo("hello, world");
    }

    static Map<String, String> freeAddresses() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket a = new ServerSocket(0, 1, loopback);
                ServerSocket b = new ServerSocket(0, 1, loopback);
                ServerSocket c = new ServerSocket(0, 1, loopback)) {
            String ip = "127.0.0.1:";
            return Map.of("a", ip + a.getLocalPort(), "b", ip + b.getLocalPort(), "c", ip + c.getLocalPort());
        }
    }
}
