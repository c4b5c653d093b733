package io.flotilla.example.kv.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.testkit.AllocationMeter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Any auth file gives rules, or an error that names the line without quoting it. */
@Tag("long")
class AuthFileFuzzTest {
    @FuzzTest
    void file(byte[] bytes) throws Exception {
        Path file = Files.write(Files.createTempFile("fuzz", ".conf"), bytes);
        try {
            AllocationMeter.bounded(
                    bytes.length,
                    1024,
                    () -> assertThat(AccessRules.read(file).byTokenHash().keySet())
                            .allMatch(hash -> hash.matches("sha256:[0-9a-f]{64}")));
        } catch (IOException e) {
            assertThat(e).hasMessageStartingWith("line ").hasMessageNotContaining("0123456789");
        } finally {
            Files.delete(file);
        }
    }
}
