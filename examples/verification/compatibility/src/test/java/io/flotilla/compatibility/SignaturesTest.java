package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.statemachine.managed.ManagedStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Programs built for a release work with the current code. {@code released-COMMIT.txt} lists the signatures of a
 * release and is never changed; {@code added.txt} lists those added since, and is written by this test.
 *
 * <p>When {@link #releasedSignaturesStillExist} fails, restore the signatures that it names alongside their
 * replacements: an old constructor, a deprecated method that calls the new one, a default method instead of an abstract
 * one. When {@link #addedSignaturesAreRecorded} fails, check that the new lines are meant for users, and run the
 * command that it prints. At a release, {@code added.txt} is renamed {@code released-COMMIT.txt}, and a new one is
 * started.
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
    void releasedSignaturesStillExist(Surface surface) throws IOException {
        assertThat(Comparison.of(released(surface), surface.lines()).broken())
                .as("what a release promised, and programs that were made for it miss")
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void addedSignaturesAreRecorded(Surface surface) throws IOException {
        Comparison comparison = Comparison.of(released(surface), surface.lines());
        Path file = directory(surface).resolve("added.txt");
        if (System.getProperty(REWRITE) != null) {
            assertThat(comparison.broken())
                    .as("%s is not rewritten while released signatures are broken", file)
                    .isEmpty();
            Files.write(file, comparison.added());
        }
        assertThat(read(file))
                .as("signatures since the release; if the difference is meant, this writes it down:%n%s%n", COMMAND)
                .isEqualTo(comparison.added());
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

    private static SortedSet<String> released(Surface surface) throws IOException {
        SortedSet<String> lines = new TreeSet<>();
        try (Stream<Path> files = Files.list(directory(surface))) {
            for (Path file : files.toList()) {
                if (String.valueOf(file.getFileName()).startsWith("released-")) {
                    lines.addAll(read(file));
                }
            }
        }
        assertThat(!lines.isEmpty())
                .as("%s has released signatures", directory(surface))
                .isEqualTo(surface.isReleased());
        return lines;
    }

    private static SortedSet<String> read(Path file) throws IOException {
        return new TreeSet<>(Files.readAllLines(file));
    }

    private static Path directory(Surface surface) {
        return Path.of(System.getProperty("project.basedir", "."), "src/test/resources/signatures")
                .resolve(surface.name().toLowerCase(Locale.ROOT));
    }
}
