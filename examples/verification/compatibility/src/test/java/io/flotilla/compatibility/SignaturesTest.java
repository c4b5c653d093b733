package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Each surface has one list of signatures, so that a review sees every change of the API. A commit may remove a line.
 * If the user docs of the last release show that signature, the commit also needs an upgrade step in releases.md.
 */
class SignaturesTest {
    private static final String REWRITE = "signatures.rewrite";
    private static final String COMMAND =
            "mvn -B test -Pquick -pl examples/verification/compatibility -am -Dtest=SignaturesTest -D" + REWRITE;
    private static final Pattern INTERNAL =
            Pattern.compile("io\\.flotilla\\.(codec|engine|host|raft|replica|request|rsm|snapshot"
                    + "|shards\\.(client|events|format|host|machine|messages|move|partition|recording|repair)"
                    + "|logdb\\.(journal|wal|store)|statemachine\\.(directory|managed))\\..*");

    @ParameterizedTest
    @EnumSource
    void signaturesAreListed(Surface surface) throws IOException {
        Path file = listOf(surface.name().toLowerCase(Locale.ROOT));
        if (System.getProperty(REWRITE) != null) {
            Files.write(file, surface.lines());
        }
        Comparison comparison = Comparison.of(new TreeSet<>(Files.readAllLines(file)), surface.lines());

        assertThat(comparison.broken())
                .as("changes that can break programs; if they are meant, this writes them down:%n%s%n", COMMAND)
                .isEmpty();
        assertThat(comparison.added())
                .as("new signatures; if they are meant for users, this writes them down:%n%s%n", COMMAND)
                .isEmpty();
    }

    @Test
    void publicTypesExposeNoInternalPackage() throws IOException {
        for (Surface surface : List.of(Surface.LIBRARY, Surface.ROCKSDB, Surface.SERVER, Surface.SHARDS)) {
            assertThat(Exposure.of(surface.types(), "io.flotilla."))
                    // StateMachineFactory.make has returned this interface since the first release.
                    .filteredOn(type -> type != ManagedStateMachine.class)
                    .extracting(Class::getName)
                    .noneMatch(INTERNAL.asMatchPredicate());
        }
    }

    static Path listOf(String surface) {
        return Path.of(System.getProperty("project.basedir", "."), "src/test/resources/signatures", surface + ".txt");
    }
}
