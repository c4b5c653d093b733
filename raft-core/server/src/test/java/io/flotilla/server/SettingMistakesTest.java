package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.server.settings.UnrenderedSetting;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingMistakesTest {
    private final Path root;

    SettingMistakesTest(@TempDir Path root) {
        this.root = root;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "state.directory = $HOME/state | X | '' | not expanded",
                "state.directory = state; | X | '' | semicolon",
                "state.directory = s3://bucket | X | '' | URL",
                "zone = z1 | APP_BOOTSTRAP | '' | APP_BOOTSTRAP: it is empty",
                "zone = z1 | APP_ZONE | '' | erases the value",
                "zone = z1 | APP_STATE_DIR | x | did you mean APP_STATE_DIRECTORY",
                "zone = z1 | APP__ZONE | x | use the prefix",
                "zone = z1 | APP_BOOTSTRAP | broker:9092 | auto or manual"
            })
    void doubtRefusesANewServerAndWarnsAnExistingOne(String line, String variable, String value, String message)
            throws IOException {
        assertThatThrownBy(() -> load(line, Map.of(variable, value)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining(message);
        ServerSettings plain = load("", Map.of());
        ServerRecord.of(plain, ServerRecord.Origin.NEW, null).write(plain);
        assertThat(load(line, Map.of(variable, value)).doubts())
                .singleElement()
                .asString()
                .contains(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bootstrap =                   | X             | ''     | line 2, bootstrap: it is empty
            bootstrap =                   | APP_BOOTSTRAP | ''     | line 2, bootstrap: it is empty
            clients.admins = ${ADMINS}    | X             | ''     | variables are not expanded
            state.directory = {{ state }} | X             | ''     | templates are not expanded
            state.directory = a/\u201cb\u201d | X             | ''     | typographic quotes
            zone = z1                     | APP_ZONE      | {{ z }} | APP_ZONE: templates are not expanded
            state.directory = $STATE_2    | X             | ''     | variables are not expanded
            state.directory = %STATE%     | X             | ''     | variables are not expanded
            zone = @project.zone-id@      | X             | ''     | variables are not expanded
            state.directory = a/<no value>/b | X          | ''     | has left <no value>
            """)
    void unrenderedValueIsRefusedForAnExistingServerToo(String line, String variable, String value, String message)
            throws IOException {
        ServerSettings plain = load("", Map.of());
        ServerRecord.of(plain, ServerRecord.Origin.NEW, null).write(plain);

        assertThatThrownBy(() -> load(line, Map.of(variable, value)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining("holds data");
    }

    @Test
    void literalDirectoryWithDataMustBeMovedFirst() throws IOException {
        Path literal = Files.createDirectory(root.resolve("{{ state }}"));
        Files.createFile(literal.resolve("rows"));

        assertThatThrownBy(() -> load("state.directory = {{ state }}", Map.of()))
                .hasMessageContaining(literal + " holds data: move it to the right path first");
    }

    @ParameterizedTest
    @CsvSource({"$Xk3PQ9ZLM2", "$2A7B", "%AB%CD%", "%ab%", "@aB@", "@a1@", "a$HOME", "me@example.org"})
    void randomSecretIsNoPlaceholder(String secret) {
        assertThat(UnrenderedSetting.problem(secret)).isEmpty();
    }

    @Test
    void apostropheAndOverriddenPlaceholderAreAccepted() throws IOException {
        assertThat(UnrenderedSetting.problem("/Volumes/Ada\u2019s disk")).isEmpty();
        assertThat(load("zone = ${ZONE}", Map.of("APP_ZONE", "z1")).doubts()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "election.timeout = 2000, with its unit",
        "election.timeout = 1ms, 300ms..30s",
        "replace.after = 999d, 1s..365d",
        "log.budget.bytes = 1GB, 4GiB",
        "monitor.listen = 9100, host:port",
        "http.port = 1, unknown setting. The",
        "lisetn = a, did you mean listen?",
        "sedes = a, did you mean seeds?",
        "zoen = a, did you mean zone?",
        "ids = a, did you mean id?",
        "election.timeout.ms = 1, did you mean election.timeout?",
        "tls.cert = a, did you mean tls.certificate"
    })
    void mistakeIsRefusedWithItsCause(String line, String message) {
        assertThatThrownBy(() -> load(line, Map.of())).hasMessageContaining(message);
    }

    @Test
    void hugeRecordIsRefusedUnread() throws IOException {
        ServerSettings settings = ServerSettings.builder(root).build();
        try (RandomAccessFile file =
                new RandomAccessFile(root.resolve(ServerRecord.NAME).toFile(), "rw")) {
            file.setLength(3L << 30);
        }
        assertThatThrownBy(() -> ServerRecord.read(settings))
                .isInstanceOf(FlotillaException.BadDirectory.class)
                .hasMessageContaining("is larger than");
    }

    private ServerSettings load(String line, Map<String, String> variables) throws IOException {
        return SettingsFile.read(
                        Files.writeString(root.resolve("a.conf"), "directory = data\n" + line), "APP_", variables)
                .build();
    }
}
