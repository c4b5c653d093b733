package io.flotilla.fleet.elections;

import static io.flotilla.fleet.Fleet.HOSTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarted replicas wait for no election timeout, which is one second of virtual time here. */
class RestartedReplicasTest {
    private static final int GROUPS = 12;
    private static final long PROMPT_MS = 500;

    private final Fleet fleet = Fleet.manyGroups(GROUPS, InternalLimits.PRODUCTION);

    private void assertReadyPromptly() {
        assertThat(fleet.stage.runUntil(
                        () -> HOSTS.stream()
                                .allMatch(
                                        host -> fleet.stage.host(host).health().ready()),
                        PROMPT_MS))
                .as(() -> HOSTS.stream()
                        .map(host -> fleet.stage.host(host).status())
                        .collect(Collectors.joining("\n")))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 300})
    void allHostsElectOneLeaderForEachGroupAndShareThem(long staggerMs) {
        long terms =
                fleet.ids().map(group -> fleet.host(1).leader(group).term()).sum();
        IntStream.rangeClosed(1, 3).forEach(fleet::crash);

        for (int host = 1; host <= 3; host++) {
            fleet.stage.runFor(staggerMs);
            fleet.start(host);
        }

        assertReadyPromptly();
        assertThat(fleet.ids().map(group -> fleet.host(1).leader(group).term()).sum())
                .isEqualTo(terms + GROUPS);
        assertThat(fleet.ids()
                        .boxed()
                        .collect(Collectors.groupingBy(group -> fleet.leaderOf(group, 1), Collectors.counting())))
                .hasSize(3);
    }

    /** The host that has missed writes is the first candidate of a third of the groups, and cannot win them. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void longerLogCampaignsInPlaceOfTheFirstCandidate(int behind) {
        fleet.crash(behind);
        fleet.stage.runFor(5_000);
        fleet.ids().forEach(group -> fleet.await(fleet.propose(2, group, "x")));
        fleet.crash(2);
        fleet.crash(4 - behind);

        IntStream.rangeClosed(1, 3).forEach(fleet::start);

        assertReadyPromptly();
    }

    @ParameterizedTest
    @ValueSource(longs = {5_000, 60_000})
    void oneHostFindsItsLeaders(long downMs) {
        fleet.crash(3);
        fleet.stage.runFor(downMs);
        long terms =
                fleet.ids().map(group -> fleet.host(1).leader(group).term()).sum();

        fleet.start(3);

        assertReadyPromptly();
        assertThat(fleet.ids().map(group -> fleet.host(3).leader(group).term()).sum())
                .isEqualTo(terms);
    }
}
