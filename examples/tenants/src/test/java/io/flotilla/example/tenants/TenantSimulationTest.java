package io.flotilla.example.tenants;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NamedGroups;
import io.flotilla.config.EngineConfig;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Stage;
import io.flotilla.sim.World;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.sim.work.Operation;
import io.flotilla.sim.work.Workload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TenantSimulationTest {
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Stage stage = new Stage(3, 1, EngineConfig.DEFAULT);

    @Test
    void tenantKeepsItsNotesThroughACrashAndStartsEmptyAfterADrop(@TempDir Path root) {
        NamedGroups tenants = startCluster(root);
        await(tenants.create("acme", TIMEOUT));
        await(tenants.propose("acme", bytes("first note"), TIMEOUT));

        var second = tenants.propose("acme", bytes("second note"), TIMEOUT);
        stage.crash("h2");
        assertThat(await(second).value()).isEqualTo(2);
        assertThat(notesOf(tenants, "acme")).isEqualTo("[\"first note\",\"second note\"]");

        stage.start("h2").groups().startAll(group -> NotesDatabase.factory(root.resolve("h2")));
        await(tenants.destroy("acme", TIMEOUT));
        await(tenants.create("acme", TIMEOUT));
        assertThat(notesOf(tenants, "acme")).isEqualTo("[]");
    }

    /** The simulator compares the replicas' results, so a note that is lost or stored twice fails the seed. */
    @Test
    void replicasAgreeUnderRandomFaults(@TempDir Path root) throws Exception {
        MachineMaker maker = (group, replica, disk, hash) -> NotesDatabase.factory(disk.directoryIn(root));
        Seeds seeds = new Seeds("mvn test", Setup.of(maker, Writers::new), seed -> {
            Scenario scenario = Scenario.ofSeed(seed, 3_000);
            return scenario.withShape(scenario.shape().with(Setting.GROUPS, 1));
        });
        assertThat(seeds.run(1, 8, 1).operations()).isPositive();
    }

    private static final class Writers implements Workload {
        private long notes;

        @Override
        public Operation next(World world, SeededNumbers numbers) {
            return numbers.chance(20) ? look(world, 1) : probe(world, 1);
        }

        @Override
        public Operation probe(World world, long group) {
            String note = "note " + ++notes;
            return Operation.propose(group, bytes(note), note);
        }

        @Override
        public Operation look(World world, long group) {
            return Operation.read(group, bytes("note"), "search");
        }
    }

    private NamedGroups startCluster(Path root) {
        stage.configure(
                (id, config) -> config.placement(true).resolver(group -> NotesDatabase.factory(root.resolve(id))));
        HOSTS.forEach(id -> stage.start(id).placement().bootstrap(HOSTS));
        var entry = new PlacementConfig.Host("", "", false);
        var registry = PlacementConfig.ofRegistry(3, Map.of("h1", entry, "h2", entry, "h3", entry));
        await(stage.host("h1").placement().update(registry, TIMEOUT));
        return NamedGroups.of(stage.host("h1"));
    }

    private String notesOf(NamedGroups tenants, String name) {
        return new String(Objects.requireNonNull(await(tenants.query(name, bytes("note"), TIMEOUT))), UTF_8);
    }

    private <T extends @Nullable Object> T await(CompletableFuture<T> call) {
        assertThat(stage.runUntil(call::isDone, 60_000)).isTrue();
        return call.join();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
