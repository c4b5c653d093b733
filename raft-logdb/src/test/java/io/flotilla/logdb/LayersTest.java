package io.flotilla.logdb;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The architecture of the log store: each package uses only those below it. */
@Tag("slow")
class LayersTest {
    private static final String ROOT = "io.flotilla.logdb";
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(location -> !location.contains("/test-classes/"))
            .importPackages(ROOT);

    @Test
    void journalAndWalShareOnlyTheStorePackage() {
        layeredArchitecture()
                .consideringOnlyDependenciesInLayers()
                .ensureAllClassesAreContainedInArchitecture()
                .layer("lmdb")
                .definedBy(ROOT, ROOT + ".internal")
                .layer("journal")
                .definedBy(ROOT + ".journal")
                .layer("wal")
                .definedBy(ROOT + ".wal")
                .layer("store")
                .definedBy(ROOT + ".store")
                .whereLayer("lmdb")
                .mayNotBeAccessedByAnyLayer()
                .whereLayer("journal")
                .mayOnlyBeAccessedByLayers("lmdb")
                .whereLayer("wal")
                .mayOnlyBeAccessedByLayers("lmdb")
                .check(CLASSES);
    }

    @Test
    void onlyTheRootPackageUsesLmdbAndFiles() {
        noClasses()
                .that()
                .resideOutsideOfPackages(ROOT, ROOT + ".internal")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("org.lmdbjava..", "jnr..", "java.nio.file..", "java.nio.channels..")
                .because("the other packages also run in the simulator")
                .check(CLASSES);
    }
}
