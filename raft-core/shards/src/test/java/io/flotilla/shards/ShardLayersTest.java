package io.flotilla.shards;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.flotilla.ClassGraph;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.format.ShardState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The dependencies between the classes of the shards. */
@Tag("slow")
class ShardLayersTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .importUrl(Shards.class.getProtectionDomain().getCodeSource().getLocation());
    private static final ClassGraph SHARDS = new ClassGraph(CLASSES);
    private static final Path SHARD_SOURCES = Path.of("src/main/java/io/flotilla/shards");
    /** Each may use only the later ones. */
    private static final List<String> SHARD_PACKAGES = List.of(
            "operator",
            "host",
            "move",
            "repair",
            "events",
            "messages",
            "machine",
            "recording",
            "inspection",
            "search",
            "mailbox",
            "timers",
            "partition",
            "client",
            "format");
    /** The public classes that lie above the packages. All packages may use the other public types. */
    private static final List<String> ENTRY_POINTS =
            List.of("Shards", "TypedShards", "ShardService", "ShardServer", "InMemoryShards");

    /** It reads the imports, because bytecode hides the use of a constant. */
    @Test
    void packagesOfTheShardsUseOnlyLaterOnes() throws IOException {
        List<String> wrong = new ArrayList<>();
        Set<String> seen = new TreeSet<>();
        try (Stream<Path> files = Files.walk(SHARD_SOURCES)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path relative = SHARD_SOURCES.relativize(file);
                if (relative.getNameCount() > 1 && !relative.endsWith("package-info.java")) {
                    String own = relative.getName(0).toString();
                    seen.add(own);
                    forbiddenUses(own, Files.readString(file)).forEach(use -> wrong.add(relative + " uses " + use));
                }
            }
        }
        assertThat(seen).containsExactlyInAnyOrderElementsOf(SHARD_PACKAGES);
        assertThat(wrong).isEmpty();
    }

    @Test
    void useOfAnEarlierPackageOrOfAnEntryPointIsDetected() {
        String source = """
            import io.flotilla.shards.Partition;
            import io.flotilla.shards.format.Wire;
            import io.flotilla.shards.move.MapDriver;
            import static io.flotilla.shards.Shards.MAP_GROUP;
            """;
        assertThat(forbiddenUses("machine", source)).containsExactly("move", "Shards");
    }

    @Test
    void onlyStepsAndTheStateMachineWriteAShardState() {
        assertThat(CLASSES.get(ShardState.class).getFieldAccessesToSelf().stream()
                        .filter(access -> access.getAccessType() == JavaFieldAccess.AccessType.SET)
                        .map(access -> access.getOriginOwner().getName().replaceAll(".*\\.|\\$.*", "")))
                .containsOnly("ShardState", "Step", "ShardMachine");
    }

    @Test
    void clientOfTheShardsNeedsNeitherRocksDbNorTheServer() {
        assertThat(SHARDS.reachableFrom(Shards.class.getName())).contains("io.flotilla.shards.format.Wire");
        assertThat(optionalDependenciesOf(Shards.class)).isEmpty();
    }

    @Test
    void useOfRocksDbAndTheServerIsDetected() {
        assertThat(optionalDependenciesOf(ShardServer.class))
                .contains(RocksDbStores.class.getName(), ClusterServer.class.getName());
    }

    private static List<String> optionalDependenciesOf(Class<?> type) {
        return SHARDS.reachableFrom(type.getName()).stream()
                .filter(name -> name.matches("(org\\.rocksdb|io\\.flotilla\\.(rocksdb|server))\\..*"))
                .toList();
    }

    private static List<String> forbiddenUses(String ownPackage, String source) {
        List<String> forbidden = new ArrayList<>(SHARD_PACKAGES.subList(0, SHARD_PACKAGES.indexOf(ownPackage)));
        forbidden.addAll(ENTRY_POINTS);
        if (ownPackage.equals("events") || ownPackage.equals("operator")) {
            forbidden.remove("Shards"); // a batch of events has a client for the sink, and the inspector is a client
        }
        return Pattern.compile("io\\.flotilla\\.shards\\.(\\w+)")
                .matcher(source)
                .results()
                .map(use -> use.group(1))
                .filter(forbidden::contains)
                .toList();
    }
}
