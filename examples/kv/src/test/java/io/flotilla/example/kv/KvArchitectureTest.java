package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps the packages of the key-value store layered, and therefore free of cycles. */
@Tag("slow")
class KvArchitectureTest {
    private static final String ROOT = KvNode.class.getPackageName();

    /** From the bottom up. A package may use only packages of lower layers. */
    private static final List<List<String>> LAYERS = List.of(
            List.of(".store", ".thrift"),
            List.of(".client"),
            List.of(".api", ".server"),
            List.of(".config", ".members", ".watch"),
            List.of(".security"),
            List.of(".cluster"),
            List.of(".node", ".http", ".rpc"),
            List.of(".cli"),
            List.of(""));

    @Test
    void packagesUseOnlyLowerLayers() {
        JavaClasses classes = new ClassFileImporter()
                .withImportOption(location -> !location.contains("/test-classes/"))
                .importPackages(ROOT);
        assertThat(classes.contain(KvNode.class)).isTrue();
        for (JavaClass origin : classes) {
            int layer = layerOf(origin.getPackageName());
            for (Dependency dependency : origin.getDirectDependenciesFromSelf()) {
                String target = dependency.getTargetClass().getPackageName();
                if (target.startsWith(ROOT) && !target.equals(origin.getPackageName())) {
                    assertThat(layerOf(target)).as(dependency.getDescription()).isLessThan(layer);
                }
            }
        }
    }

    /** The module path rejects a package that is split across two jars. */
    @Test
    void serverHasNoClassInAPackageOfTheClient() {
        JavaClasses classes = new ClassFileImporter()
                .importUrl(KvNode.class.getProtectionDomain().getCodeSource().getLocation());

        assertThat(classes)
                .extracting(JavaClass::getPackageName)
                .contains(ROOT)
                .doesNotContain(ROOT + ".thrift", ROOT + ".client");
    }

    private static int layerOf(String name) {
        for (int layer = 0; layer < LAYERS.size(); layer++) {
            if (LAYERS.get(layer).contains(name.substring(ROOT.length()))) {
                return layer;
            }
        }
        throw new AssertionError("add package " + name + " to LAYERS");
    }
}
