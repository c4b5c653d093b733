package io.flotilla.example.kv.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessRulesTest {
    private static final String SECRET = "secret-0123456789";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {"read cert monitoring # Grafana", "read cert a\t#b", "admin token a " + SECRET + " # Alice"})
    void commentAfterARuleIsRefused(String line) {
        assertThatThrownBy(() -> read("# rules\n" + line))
                .hasMessageContainingAll("line 2", "has a comment", "a line of its own")
                .hasMessageNotContaining(SECRET);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read cert monitoring\u00a0", "read\u202fcert a", "admin token a\u00a0" + SECRET, "\u00a0"})
    void noBreakSpaceIsNamed(String line) {
        assertThatThrownBy(() -> read(line))
                .hasMessageContainingAll("line 1", "no-break space")
                .hasMessageNotContaining(SECRET);
    }

    @Test
    void namesAndSecretsCanContainANumberSign() throws IOException {
        AccessRules rules = read("read cert Agent \\#2\nread cert C#\nadmin token a #" + SECRET);

        assertThat(rules.byCommonName()).containsOnlyKeys("Agent #2", "C#");
        assertThat(rules.byTokenHash()).containsOnlyKeys(AccessRules.hash("#" + SECRET));
    }

    @Test
    void hashIsReadInEitherCase() throws IOException {
        String hash = AccessRules.hash(SECRET);
        assertThat(read("admin token a " + hash.toUpperCase(Locale.ROOT)).byTokenHash())
                .containsOnlyKeys(hash);
        assertThat(read("admin token a " + hash.replace("sha", "SHA")).byTokenHash())
                .containsOnlyKeys(hash);
        assertThatThrownBy(() -> read("admin token a SHA256:" + SECRET)).hasMessageContaining("64 hex digits");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"read cert \"my app\"", "read cert 'app'", "read cert CN=app", "read cert O=shop, cn = app"})
    void quotesAndASubjectCauseAWarning(String line) throws IOException {
        assertThat(read("read cert O'Brien\n" + line).warnings())
                .singleElement()
                .asString()
                .contains("line 2", "as part of the")
                .doesNotContain(SECRET);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "admin token a ${" + SECRET + "}",
                "admin token a {{" + SECRET + "}}",
                "admin token a {{ " + SECRET + " }}",
                "admin token a \"" + SECRET + "\"",
                "admin token a \u201c" + SECRET + "\u201d",
                "admin token a $KV_ADMIN_TOKEN_SECRET",
                "admin token a %KV_ADMIN_TOKEN_SECRET%",
                "admin token a @kv.admin.token.secret@",
                "admin token a <no value>",
                "admin cert $NAME",
                "admin cert ${NAME}"
            })
    void unrenderedRuleIsRefused(String line) {
        assertThatThrownBy(() -> read(line))
                .hasMessageContainingAll("line 1", "unrendered")
                .hasMessageNotContaining(SECRET);
    }

    @Test
    void secretMayHaveOtherSpecialCharacters() throws IOException {
        assertThat(read("admin token a $HOME://{a}'\"\\" + SECRET + ";").byTokenHash())
                .hasSize(1);
    }

    private AccessRules read(String text) throws IOException {
        return AccessRules.read(Files.writeString(directory.resolve("auth.conf"), text));
    }
}
