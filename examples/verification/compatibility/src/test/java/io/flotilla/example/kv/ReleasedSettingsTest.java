package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Scripts and properties files written for a release start the current node. When a test fails, keep accepting the old
 * setting alongside its replacement.
 */
class ReleasedSettingsTest {
    private static final List<String> REQUIRED =
            List.of("--host.id=n1", "--members=n1=127.0.0.1:7001,n2=127.0.0.1:7003", "--data.dir=data");

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @Test
    void everySettingIsAccepted() throws Exception {
        Path pem = Files.writeString(directory.resolve("x.pem"), "pem");
        Path file = Files.writeString(directory.resolve("node.properties"), """
                host.id = n1
                host.address = 127.0.0.1:7001
                deployment = golden
                members = n1=127.0.0.1:7001,n2=127.0.0.1:7003
                groups = 4
                data.dir = data
                http.port = 8080
                http.max.body.bytes = 1000
                threads = 3
                """);
        List<String> tls = List.of("--tls.ca=" + pem, "--tls.cert=" + pem, "--tls.key=" + pem);

        KvConfig config = KvConfigReader.read(List.of(file.toString(), tls.get(0), tls.get(1), tls.get(2)));

        assertThat(config.tls()).isEqualTo(new KvConfig.Tls(pem, pem, pem));
        assertThat(config.httpPort()).isEqualTo(8080);
        assertThat(KvConfigReader.read(List.of(file.toString(), "--insecure")).insecure())
                .isTrue();
    }

    /** A node that is started again without them must find its data, and its clients the node. */
    @Test
    void defaultsAreUnchanged() throws Exception {
        KvConfig config = KvConfigReader.read(REQUIRED);

        assertThat(config.deployment()).isEqualTo("flotilla-kv");
        assertThat(config.groups()).isEqualTo(3);
        assertThat(config.httpPort()).isEqualTo(7002);
        assertThat(config.httpMaxBodyBytes()).isEqualTo(3_149_824);
    }
}
