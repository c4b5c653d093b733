package io.flotilla.example.orders;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ManualTest {
    @ParameterizedTest
    @ValueSource(strings = {"partitions.md", "retries.md", "testing.md"})
    void everyCodeBlockIsInASourceFile(String name) throws IOException {
        StringBuilder sources = new StringBuilder();
        try (Stream<Path> files = Files.walk(Path.of("src"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                sources.append(Files.readString(file).replaceAll("\\s", ""));
            }
        }
        String page = Files.readString(Path.of("../../raft-core/docs/build", name));

        assertThat(Pattern.compile("(?s)```java\n(.*?)```").matcher(page).results())
                .isNotEmpty()
                .allMatch(block -> sources.indexOf(block.group(1).replaceAll("\\s", "")) >= 0);
    }
}
