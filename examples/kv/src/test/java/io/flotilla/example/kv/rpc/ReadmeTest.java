package io.flotilla.example.kv.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The Python client that docs/api.md shows is the one that {@code ThriftClusterTest} runs. */
class ReadmeTest {
    @Test
    void apiPageShowsTheTestedClient() throws IOException {
        Path module = Path.of(System.getProperty("project.basedir", "."));
        String client = Files.readString(module.resolve("src/main/python/client.py"));
        String readme = Files.readString(module.resolve("docs/api.md"));

        assertThat(client).contains("from flotilla_kv import KeyValue");
        assertThat(readme).contains("```python\n" + client + "```");
    }
}
