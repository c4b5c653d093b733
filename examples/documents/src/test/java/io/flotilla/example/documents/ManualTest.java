package io.flotilla.example.documents;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.DirectoryStateMachineContract;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The code of the manual's pages on directories, RocksDB, servers and shards is this module's, and passes the contract.
 */
class ManualTest extends DirectoryStateMachineContract {
    @Override
    protected StateMachineFactory factory(Path directory) {
        return StateMachineFactory.inDirectory(directory, (group, replica) -> new FileTotal());
    }

    @Override
    protected byte[] command(int number) {
        return new byte[] {(byte) number};
    }

    @Override
    protected Object query(int number) {
        return "total";
    }

    @Test
    void everyCodeBlockIsInASourceFile() throws IOException {
        StringBuilder sources = new StringBuilder();
        try (Stream<Path> files = Files.walk(Path.of("src"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                sources.append(withoutSpace(Files.readString(file)));
            }
        }
        String page = Files.readString(Path.of("../../raft-core/docs/embed/own-storage.md"))
                + Files.readString(Path.of("../../raft-core/docs/build/plain-groups.md"))
                + Files.readString(Path.of("../../raft-core/docs/build/shards.md"));

        assertThat(Pattern.compile("(?s)```java\n(.*?)```").matcher(page).results())
                .isNotEmpty()
                .allSatisfy(block -> assertThat(sources.indexOf(withoutSpace(block.group(1))))
                        .as(block.group(1))
                        .isNotNegative());
    }

    private static String withoutSpace(String text) {
        return text.replaceAll("\\s", "");
    }
}
