package io.flotilla.sim.fleet.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.Quiet;
import io.flotilla.sim.fleet.episode.NamedTenants.Kind;
import io.flotilla.sim.fleet.episode.NamedTenants.Mistake;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs {@code -Depisode.seeds} seeds of {@link NamedTenants}, from the seed {@code -Dsim.first}. */
@Tag("long")
@Tag("virtual")
class NamedTenantsTest {
    private static final long FIRST = Long.getLong("sim.first", 1);
    private static final int SEEDS = Integer.getInteger("episode.seeds", 3);

    @ParameterizedTest
    @EnumSource
    void nameHasOneGroupAtATime(Kind kind, @TempDir Path directory) {
        Map<String, Integer> reached = run(kind, Mistake.NONE, FIRST, SEEDS, directory);

        System.out.println(SEEDS + " seeds of " + kind + " reached " + reached);
        if (SEEDS >= 20) {
            assertThat(reached).containsKey("finished restore repeated");
            assertThat(reached).containsKeys("create", "export", "replace", "destroy", "destroy by id");
            assertThat(reached)
                    .containsKeys(
                            kind == Kind.NAMES_UNDER_FAULTS
                                    ? new String[] {"restore", "repetition", "lost disk"}
                                    : new String[] {"conflict"});
        }
    }

    @ParameterizedTest
    @CsvSource({
        "SWITCH_BEFORE_THE_OLD_GROUP_HAS_STOPPED, serves a(gain|fter)",
        "CREATION_BEFORE_ALL_HOSTS_HAVE_REPORTED, no call has ended group|serves again"
    })
    void plantedMistakeIsFound(Mistake mistake, String violation, @TempDir Path directory) {
        assertThatThrownBy(() -> run(Kind.NAMES_ACROSS_REPAIRS, mistake, 1, 8, directory))
                .hasMessageFindingMatch(violation);
    }

    private static Map<String, Integer> run(Kind kind, Mistake mistake, long first, int seeds, Path directory) {
        Map<String, Integer> reached = new TreeMap<>();
        for (long seed = first; seed < first + seeds; seed++) {
            try (Quiet quiet = new Quiet()) {
                NamedTenants.run(seed, kind, mistake, directory)
                        .forEach((what, count) -> reached.merge(what, count, Integer::sum));
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError("seed " + seed + ": " + e, e);
            }
        }
        return reached;
    }
}
