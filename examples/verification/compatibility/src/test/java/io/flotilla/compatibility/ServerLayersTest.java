package io.flotilla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.flotilla.ClassGraph;
import io.flotilla.server.ClusterServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The dependencies between the classes of the server. Lower the limit when a cycle shrinks. */
@Tag("slow")
class ServerLayersTest {
    @Test
    void cyclesInTheServerDoNotGrow() {
        JavaClasses classes = new ClassFileImporter()
                .withImportOption(location -> !location.contains("/shaded/"))
                .importUrl(ClusterServer.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation());

        assertThat(new ClassGraph(classes).inCycles()).hasSizeLessThanOrEqualTo(7);
    }
}
