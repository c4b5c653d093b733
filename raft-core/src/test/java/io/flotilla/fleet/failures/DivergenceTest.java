package io.flotilla.fleet.failures;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.StoppedHost;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.SkewedCounter;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Group 1 has had one write, which its leader h1 has counted twice. */
@Tag("slow")
class DivergenceTest {
    private static final byte[] QUERY = {};

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY);
    private final Set<String> countingTwice = new TreeSet<>();

    private void start(int voters) {
        fleet.machines = (host, group) ->
                StateMachineFactory.inMemory((id, replica) -> new SkewedCounter(() -> countingTwice.contains(host)));
        fleet.create(1, voters);
        write("h1");
    }

    private void write(String... wrongHosts) {
        countingTwice.addAll(Set.of(wrongHosts));
        fleet.write(2);
        fleet.stage.runFor(2_000);
        countingTwice.clear();
    }

    private ConsistencyReport check() {
        return fleet.await(fleet.host(2).groups().checkConsistency(1, TIMEOUT));
    }

    private long read(int host) {
        return countIn(fleet.await(fleet.host(host).query(1, QUERY, TIMEOUT)));
    }

    private long readLocally(int host) {
        return countIn(fleet.host(host).staleRead(1, QUERY));
    }

    private static long countIn(@Nullable Object answer) {
        return ByteBuffer.wrap((byte[]) Objects.requireNonNull(answer)).getLong();
    }

    @Test
    void minorityHandsOverForwardsReadsAndIsRebuiltFromTheMajority(@TempDir Path directory) {
        start(3);
        fleet.compact(1, 2, 3);
        assertThat(check().divergent()).containsExactly("h1");

        assertThat(read(1)).isEqualTo(1);
        assertThat(fleet.host(2).leader(1).hostId()).isNotEqualTo("h1");
        assertThat(fleet.host(1).health().problemsOf(ProblemKind.REPLICAS_DIFFER))
                .isNotEmpty();
        assertThat(fleet.host(1).reads().hasActiveVoter(1)).isFalse();
        assertThatThrownBy(() -> readLocally(1)).isInstanceOf(FlotillaException.Unavailable.class);
        assertThatThrownBy(() -> fleet.host(1).exportSnapshot(1, directory.resolve("backup")))
                .isInstanceOf(FlotillaException.Unavailable.class);
        fleet.assertFails(
                fleet.host(1).reads().atIndex(1, 1, QUERY, TIMEOUT),
                FlotillaException.Unavailable.class,
                Outcome.NOT_APPLIED);
        assertThat(fleet.host(1).info().state().damagedReplicas()).isZero();

        fleet.await(fleet.host(1).groups().rebuild(1, Fleet.LONG));
        assertThat(readLocally(1)).isEqualTo(1);
    }

    @Test
    void markOutlastsACrashUntilARepair() {
        start(3);
        fleet.compact(1, 2, 3);
        check();
        fleet.stage.crash("h1");
        fleet.start(1);
        fleet.await(fleet.host(1).ready(1, TIMEOUT));

        assertThat(read(1)).isEqualTo(1);
        assertThatThrownBy(() -> readLocally(1)).hasMessageContaining("differs from a majority");

        List.of("h1", "h2", "h3").forEach(fleet.stage::crash);
        try (StoppedHost stopped = fleet.stage.stopped("h1")) {
            stopped.repair(stopped.plan(1));
        }
        fleet.start(1);
        assertThat(read(1)).isEqualTo(2);
    }

    @Test
    void leaderThatCannotHandOverLetsAFollowerSupplyTheSnapshot() {
        start(3);
        fleet.compact(1, 2, 3);
        var unused = fleet.host(2).drain(TIMEOUT);
        var unusedToo = fleet.host(3).drain(TIMEOUT);
        fleet.stage.runFor(3_000);
        check();

        fleet.await(fleet.host(1).addMember(1, "h4", "", Fleet.LONG));

        assertThat(readLocally(4)).isEqualTo(1);
    }

    @Test
    void markOutlastsAStopAndACheckWithoutAMajorityWhileItsReplicaVotes() {
        start(3);
        check();
        read(1);
        fleet.await(fleet.host(1).groups().stopReplica(1));
        fleet.host(1)
                .groups()
                .startAll(group -> StateMachineFactory.inMemory((id, replica) -> new SkewedCounter(() -> true)));
        fleet.crash(3);
        fleet.stage.runFor(10_000);

        assertThat(check().hasMajority()).isFalse();

        assertThatThrownBy(() -> readLocally(1)).isInstanceOf(FlotillaException.Unavailable.class);
        assertThat(fleet.write(1).value()).isEqualTo(2);
    }

    @Test
    void laterCheckMovesTheMarkToTheNewMinority() {
        start(3);
        check();
        read(1);
        write("h2");

        assertThat(check().divergent()).containsExactly("h3");

        assertThat(readLocally(1)).isEqualTo(3);
        assertThat(read(3)).isEqualTo(3);
    }

    @Test
    void withoutAMajorityAllReplicasKeepAnswering() {
        start(2);

        assertThat(check().hasMajority()).isFalse();

        assertThat(read(1)).isEqualTo(2);
        assertThat(read(2)).isEqualTo(1);
    }
}
