package io.flotilla.example.hello;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HelloTest {
    @Test
    void aGreetingProposedOnOneHostIsReadOnAnother(@TempDir Path directory) throws Exception {
        Map<String, String> addresses = freeAddresses();
        assertThat(Hello.run(directory, addresses)).isEqualTo("hello, world");
        assertThat(Hello.run(directory, addresses))
                .as("the same hosts once more")
                .isEqualTo("hello, world");
    }

    static Map<String, String> freeAddresses() throws IOException {
        List<Integer> ports = Ports.nonEphemeral(3);
        String ip = "127.0.0.1:";
        return Map.of("a", ip + ports.get(0), "b", ip + ports.get(1), "c", ip + ports.get(2));
    }
}
