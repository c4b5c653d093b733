package io.flotilla.server;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClientAccess.Role;
import io.flotilla.FlotillaException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsFileTest {
    private static final String CLUSTER = """
            # the orders service
            deployment = orders
            id = a
            directory = data/a
            initial.members = a=127.0.0.1:7001, b = 127.0.0.1:7002,
            """;

    private final Path directory;

    SettingsFileTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @Test
    void addressesAndPathsHaveDefaults() throws IOException {
        ServerSettings settings = load(CLUSTER, Map.of());

        assertThat(settings.listenAddress()).isEqualTo("127.0.0.1:7001");
        assertThat(settings.peers()).containsExactly(Map.entry("b", "127.0.0.1:7002"));
        assertThat(settings.stateDirectory()).isEqualTo(directory.resolve("data/a/state"));
        assertThat(settings.roles().byClient()).containsExactly(Map.entry("*", Role.ADMIN));
    }

    @Test
    void onlyPlaintextLoopbackMakesEveryClientAnAdministrator() throws IOException {
        assertThat(load(CLUSTER + "insecure = true", Map.of()).roles().byClient())
                .isEmpty();
        assertThat(load(CLUSTER + "tls.ca = a\ntls.certificate = b\ntls.key = c", Map.of())
                        .roles()
                        .byClient())
                .isEmpty();
        assertThat(load(CLUSTER + "clients.writers = web, api", Map.of())
                        .roles()
                        .byClient())
                .containsOnlyKeys("web", "api");
    }

    @Test
    void environmentOverridesTheFileAndMayHaveOtherVariables() throws IOException {
        var environment = Map.of(
                "ORDERS_ID", "b", "ORDERS_PORT", "tcp://10.0.0.1:80", "ORDERS_SERVICE_HOST", "x", "ORDERS_IP", "x");

        assertThat(load(CLUSTER, environment).listenAddress()).isEqualTo("127.0.0.1:7002");
        assertThatThrownBy(() -> load(CLUSTER, Map.of("ORDERS_INITIAL_MEMBER", "a=x:1")))
                .hasMessageContaining("ORDERS_INITIAL_MEMBER: unknown setting; did you mean ORDERS_INITIAL_MEMBERS?");
    }

    @Test
    void filesSavedOnWindowsWork() throws IOException {
        for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
            Path file =
                    Files.writeString(directory.resolve("w.conf"), "\ufeff" + CLUSTER.replace("\n", " \r\n"), charset);

            assertThat(ServerSettings.load(file, "").initialMembers()).containsOnlyKeys("a", "b");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            UTF-16LE     | line 1 has a zero byte (it may be UTF-16 without a byte order mark)
            UTF-16BE     | line 1 has a zero byte (it may be UTF-16 without a byte order mark)
            windows-1252 | line 2 is not UTF-8 (it may use a Windows code page)
            """)
    void fileWithoutAByteOrderMarkMustBeUtf8(Charset charset, String cause) throws IOException {
        Path file = Files.writeString(directory.resolve("w.conf"), "id = a\ndirectory = d\u00e4ta\n", charset);

        assertThatThrownBy(() -> ServerSettings.load(file, ""))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContainingAll("w.conf", cause, "save the file as UTF-8");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            replica = 3                     | line 6, replica: unknown setting; did you mean replicas?
            replicas = 3 # copies           | line 6, replicas: a comment follows the value
            zone = a#b                      | zone: a comment follows the value
            state.directory = /ssd ; fast   | state.directory: a comment follows the value
            replicas = three                | replicas: it must be a number
            replicas = 0                    | replicas must be within 1..31
            id = b                          | id: it is set twice
            zone: a                         | line 6: write name = value
            zone = "a"                      | zone: the value is in quotes
            zone = a b                      | a zone must be
            seeds = 127.0.0.1:7003          | seeds: write id=host:port
            seeds = c=h:1 d=h:2             | seeds: write id=host:port
            seeds = c=h:1, c=h:2            | server c is listed twice
            tls.ca = ca.pem                 | TLS needs all of
            insecure = yes                  | insecure: it must be true or false
            state.directory = ~/state       | not expanded
            state.directory = /             | must not contain directory
            clients.admins = CN=ops         | the name of a client
            listen = 7001                   | must be host:port
            """)
    void mistakeIsRefusedWithItsName(String line, String message) {
        assertThatThrownBy(() -> load(CLUSTER + line, Map.of()))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining(message);
    }

    @Test
    void incompleteClusterSettingsAreRefused() {
        assertThatThrownBy(() -> load("id = a", Map.of())).hasMessageContaining("directory is not set");
        assertThatThrownBy(() -> load("directory = d\nlisten = 10.0.0.1:7001", Map.of()))
                .hasMessageContaining("set initial.members");
        assertThatThrownBy(() -> load("directory = d\nlisten = 127.0.0.1", Map.of()))
                .hasMessageContaining("host:port, not 127.0.0.1");
        assertThatThrownBy(() -> load(CLUSTER.replace("id = a", ""), Map.of())).hasMessageContaining("id is not set");
        assertThatThrownBy(() -> load(CLUSTER.replace("id = a", "id = A"), Map.of()))
                .hasMessageContaining("server A is not in initial.members [a, b]");
    }

    private ServerSettings load(String text, Map<String, String> environment) throws IOException {
        Path file = Files.writeString(directory.resolve("server.conf"), text);
        return SettingsFile.read(file, "ORDERS_", environment).build();
    }

    @Test
    void bootstrapIsManualByDefaultOnceAnAddressIsNotLoopback() throws IOException {
        assertThat(load(CLUSTER, Map.of()).bootstrap()).isEqualTo(ServerSettings.BootstrapMode.AUTO);
        for (String line : List.of("listen = 0.0.0.0:7001", "advertise = a.test:7001", "seeds = c=10.0.0.3:7001")) {
            String settings = CLUSTER + "insecure = true\n" + line;
            assertThat(load(settings, Map.of()).bootstrap()).isEqualTo(ServerSettings.BootstrapMode.MANUAL);
            assertThat(load(settings + "\nbootstrap = auto", Map.of()).bootstrap())
                    .isEqualTo(ServerSettings.BootstrapMode.AUTO);
        }
    }
}
