package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which token a command uses, and that no error quotes it. */
@Tag("slow")
class TokenOptionsTest extends NodesTestBase {
    private static final String READ = "read-secret-0123456789";
    private static final String ADMIN = "admin-secret-0123456789";

    @Test
    void flagsOverrideVariables() throws IOException {
        Path rules = Files.writeString(directory.resolve("auth"), "admin token a " + ADMIN + "\nread token r " + READ);
        Path admin = Files.writeString(directory.resolve("admin"), ADMIN);
        Path read = Files.writeString(directory.resolve("read"), READ);
        nodes.start(nodes.members(1) + " --groups=1 --auth.file=" + rules, 1);
        for (Map.Entry<String, String> variable : Map.of(
                        "FLOTILLA_TOKEN_FILE", admin.toString(), "FLOTILLA_TOKEN", ADMIN)
                .entrySet()) {
            Map<String, String> environment =
                    Map.of("FLOTILLA_ENDPOINTS", nodes.http(1), variable.getKey(), variable.getValue());
            assertThat(nodes.cli(environment, "put", "a", "b").exitCode()).isZero();
            assertThat(nodes.cli(environment, "lock", "l", "true", "--token=x").exitCode())
                    .isZero();
            assertThat(List.of(
                            nodes.cli(environment, "put", "a", "b", "--token=" + READ),
                            nodes.cli(environment, "--token", READ, "put", "a", "b"),
                            nodes.cli(environment, "put", "a", "b", "--token.file=" + read)))
                    .allSatisfy(output -> assertThat(output.err()).contains("has the role read"));
        }
        Map<String, String> both = Map.of(
                "FLOTILLA_ENDPOINTS", nodes.http(1), "FLOTILLA_TOKEN_FILE", admin.toString(), "FLOTILLA_TOKEN", READ);
        assertThat(nodes.cli(both, "put", "a", "b").exitCode()).isZero();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "status --tokn=SECRET",
                "status --tokn SECRET",
                "status --token=-hSECRET --tokn",
                "--token SECRET completion",
                "completion --token=SECRET",
                "status --output --token=SECRET",
                "status -- --token SECRET",
                "status --token=SECRET --token=SECRET"
            })
    void usageErrorsOmitTheToken(String line) {
        assertThat(nodes.fails(2, 1, line.replace("SECRET", READ).split(" ", -1)))
                .doesNotContain(READ);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--auth.token SECRET", "--token SECRET stauts"})
    void settingErrorsOmitTheToken(String line) {
        assertThatThrownBy(() ->
                        KvConfigReader.read(List.of(line.replace("SECRET", READ).split(" ", -1))))
                .isInstanceOf(KvConfigException.class)
                .hasMessageContaining("needs an equals sign")
                .hasMessageNotContaining(READ);
    }

    @Test
    void misspelledFlagBeforeTheCommandOmitsTheToken() {
        assertThatThrownBy(() -> KvConfigReader.read(List.of("--tokn", READ, "status")))
                .isInstanceOf(KvConfigException.class)
                .hasMessageContaining("--tokn is unknown")
                .hasMessageNotContaining(READ);
    }
}
