package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts change their builds one at a time, and none applies a command that its build does not know. */
@Tag("slow")
class ApplicationVersionTest {
    /** The version of each host's build, from its next start. The default is 1. */
    private final Map<String, Integer> builds = new TreeMap<>();
    /** The hosts that have created a state machine since this was last cleared. */
    private final Set<String> opened = new TreeSet<>();

    private final Fleet fleet = new Fleet(StateMachineKind.CONCURRENT, (host, config) -> {
        Failures.smallLogBudget(host, config);
        config.applicationVersion(builds.getOrDefault(host, 1)).placement(true);
    });

    ApplicationVersionTest() {
        fleet.machines = (host, group) -> StateMachineFactory.concurrent((g, r) -> {
            opened.add(host);
            return new Versions(builds.getOrDefault(host, 1));
        });
        fleet.create(1, 3);
    }

    @Test
    void leaderKeepsNoLogForAMemberThatMustRefuseItsSnapshot() {
        deploy(2, 1, 2, 3);
        fleet.crash(3);
        fleet.await(require(1, 2));
        Failures.compactPast(fleet);
        deploy(1, 3);
        assertWaits(3);

        Failures.compactPast(fleet);

        int leader = fleet.host(1).info(1).replicaRole() == ReplicaRole.LEADER ? 1 : 2;
        assertThat(fleet.host(leader).info(1)).matches(found -> found.has(ProblemKind.NEEDS_UPGRADE, "h3"));
        assertThat(fleet.host(leader).health().problemsOf(ProblemKind.LOG_OVER_BUDGET))
                .isEmpty();
        assertThat(fleet.host(leader).health().problemsOf(ProblemKind.TRANSFER_OVER_BUDGET))
                .isEmpty();
        deploy(2, 3);
        assertThat(fleet.count(3)).isEqualTo(fleet.count(1));
    }

    @Test
    void changeThatWaitsForAnOldHostNamesItsVersion() {
        deploy(2, 4);
        requireVersionTwo();
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.learner(""), Fleet.TIMEOUT));
        fleet.stage.runFor(3000);
        deploy(1, 4);

        assertThat(failure(fleet.host(1).addMember(1, "h4", "", Fleet.TIMEOUT)))
                .hasMessageContaining("host h4 has application version 1, but the group requires 2");
    }

    @Test
    void versionIsRefusedUntilEveryFullMemberHasIt() {
        deploy(2, 1);
        assertThat(failure(require(4, 2)))
                .isInstanceOf(FlotillaException.Unsupported.class)
                .hasMessageContaining("h2 (version 1), h3 (version 1)");
        assertThat(fleet.write(1).value()).isZero();

        deploy(2, 2, 3);
        fleet.await(require(4, 2));

        assertThat(fleet.write(2).value()).isEqualTo(2);
        fleet.await(require(4, 1));
        assertThat(fleet.write(2).value()).as("the version only rises").isEqualTo(2);
        assertThat(failure(require(1, 0))).isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void repeatedCallNeedsNoQuorum() {
        requireVersionTwo();
        fleet.count(3);
        fleet.crash(1);
        fleet.crash(2);
        assertThat(require(3, 2)).isCompleted();
    }

    @Test
    void replayGivesEachCommandTheVersionOfItsIndex() {
        fleet.write(1);
        fleet.await(require(1, 1));
        fleet.write(1);
        requireVersionTwo();
        fleet.write(1);
        fleet.await(fleet.host(1).groups().enableTime(1, Fleet.TIMEOUT));
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), Fleet.TIMEOUT));
        fleet.write(1);

        fleet.restart(3);
        assertThat(fleet.count(3)).isEqualTo("0122");
        fleet.write(1);
        fleet.compact(3);
        fleet.restart(3);
        fleet.write(1);
        assertThat(fleet.count(3)).isEqualTo("012222");
    }

    @Test
    void rolledBackHostVotesAndStoresButOpensNothing() {
        requireVersionTwo();
        fleet.write(1);
        fleet.compact(3);
        opened.clear();

        deploy(1, 3);
        fleet.crash(2);

        fleet.await(fleet.host(3).sessions().propose(1, Fleet.COMMAND, Duration.ofSeconds(20)));
        assertWaits(3);
        assertThat(opened).isEmpty();
        assertThatThrownBy(() -> fleet.host(3).staleRead(1, "count")).hasMessageContaining("upgrade this host");
        assertThat(failure(fleet.host(3).groups().rebuild(1, Fleet.TIMEOUT)))
                .isInstanceOf(FlotillaException.Unsupported.class);
        deploy(2, 3);
        assertThat(fleet.count(3)).isEqualTo("22");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void hostThatMissedTheVersionStopsAtItsEntryOrRefusesItsSnapshot(boolean compacted) {
        deploy(2, 1, 2, 3);
        fleet.write(1);
        fleet.count(3);
        fleet.crash(3);
        fleet.await(require(1, 2));
        fleet.write(1);
        // Later membership entries must not hide the one that raised the version.
        fleet.await(fleet.host(1).groups().setLease(1, Duration.ofMillis(100), Fleet.TIMEOUT));
        fleet.await(fleet.host(1).groups().setLease(1, Duration.ZERO, Fleet.TIMEOUT));
        if (compacted) {
            Failures.compactPast(fleet);
        }

        deploy(1, 3);

        assertWaits(3);
        assertThat(fleet.host(3).staleRead(1, "count")).isIn("", "0");
        deploy(2, 3);
        assertThat(fleet.count(3)).isEqualTo(fleet.count(1));
    }

    @Test
    void rolledBackHostWithTheOnlyCurrentLogHandsOver() {
        requireVersionTwo();
        fleet.await(fleet.host(1).transferLeadership(1, "h1", Fleet.TIMEOUT));
        fleet.crash(2);
        fleet.write(1);
        fleet.crash(1);

        deploy(1, 3);
        fleet.start(2);

        fleet.until(() -> fleet.host(2).info(1).replicaRole() == ReplicaRole.LEADER);
        assertThat(fleet.count(2)).isEqualTo("2");
    }

    @Test
    void hostOpensItsStateMachineOnceTheUncommittedVersionIsDropped() {
        deploy(2, 1, 2, 3);
        fleet.await(fleet.host(1).transferLeadership(1, "h1", Fleet.TIMEOUT));
        fleet.write(1);
        var unused = require(1, 2);
        fleet.until(() -> fleet.host(1).info(1).membership().features().applicationVersion() == 2);
        fleet.stage.partition(List.of("h1"), List.of("h2", "h3"));
        fleet.stage.runFor(5000);
        assertThat(fleet.write(2).value()).isZero();

        deploy(1, 1);
        assertWaits(1);
        fleet.stage.heal();

        fleet.until(() -> fleet.host(1).health().ready());
        assertThat(fleet.count(1)).isEqualTo("00");
    }

    @Test
    void oldBuildIsAddedOnlyAsAWitnessOrAfterItsUpgrade() {
        requireVersionTwo();
        assertThat(failure(fleet.host(1).addMember(1, "h4", "", Fleet.TIMEOUT)))
                .isInstanceOf(FlotillaException.Unsupported.class)
                .hasMessageContaining("h4 has application version 1");
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), Fleet.TIMEOUT));
        deploy(3, 1, 2, 3);
        fleet.await(require(1, 3));

        var added = fleet.host(1).addMember(1, "h5", "", Duration.ofSeconds(60)); // its build is not known yet
        fleet.until(() -> fleet.host(1).info(1).membership().hasHost("h5"));
        fleet.start(5);
        fleet.stage.runFor(5000);
        assertThat(fleet.host(5).groups().recorded()).isEmpty();
        deploy(3, 5);
        fleet.await(added);
    }

    @Test
    void placementAvoidsAnOldBuildUntilItIsUpgraded() {
        requireVersionTwo();
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (int host = 1; host <= 4; host++) {
            fleet.host(host).placement().bootstrap(List.of("h1", "h2", "h3"));
            hosts.put("h" + host, new PlacementConfig.Host("", "", false));
        }
        fleet.await(fleet.host(1).placement().update(PlacementConfig.ofRegistry(4, hosts), Fleet.TIMEOUT));
        fleet.stage.runFor(10_000);
        assertThat(fleet.await(fleet.host(1).placement().observe(Fleet.TIMEOUT)).hosts())
                .hasEntrySatisfying(
                        "h4", host -> assertThat(host.acceptsReplicas()).isFalse());
        assertThat(fleet.host(1).info(1).membership().hasHost("h4")).isFalse();

        deploy(2, 4);

        fleet.until(() -> fleet.host(1).info(1).membership().voters().containsValue("h4"));
    }

    @Test
    void importAndRepairKeepTheVersion(@TempDir Path directory) {
        requireVersionTwo();
        fleet.write(1);
        Path file = directory.resolve("backup");
        fleet.host(1).exportSnapshot(1, file);

        assertThatThrownBy(() -> fleet.host(4)
                        .groups()
                        .importSnapshot(GroupConfig.founding(2, 1, Map.of(1L, "h4")), file, fleet.factory("h4", 2)))
                .isInstanceOf(FlotillaException.BadSnapshot.class)
                .hasMessageContaining("requires application version 2");
        fleet.host(1)
                .groups()
                .importSnapshot(GroupConfig.founding(2, 1, Map.of(1L, "h1")), file, fleet.factory("h1", 2));
        fleet.await(fleet.host(1).ready(2, Fleet.TIMEOUT));
        IntStream.rangeClosed(1, 4).forEach(fleet::crash);
        try (StoppedHost stopped = fleet.stage.stopped("h1")) {
            stopped.repair(stopped.plan(1));
        }
        try (StoppedHost stopped = fleet.stage.stopped("h4")) {
            stopped.importSnapshot(GroupConfig.founding(1, 9, Map.of(9L, "h4")), file);
        }

        fleet.start(1);
        for (long group = 1; group <= 2; group++) {
            assertThat(fleet.await(fleet.host(1).propose(group, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD))
                            .value())
                    .isEqualTo(2);
        }
        fleet.crash(1);
        fleet.start(4);
        assertWaits(4);
    }

    private void assertWaits(int host) {
        fleet.until(() -> fleet.host(host).info(1).has(ProblemKind.NEEDS_UPGRADE));
        assertThat(fleet.host(host).info(1).replicaRole()).isEqualTo(ReplicaRole.WAITING);
        assertThat(fleet.host(host).health().ready()).isFalse();
        assertThat(failure(fleet.host(host).read(1, "count", Fleet.TIMEOUT)))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("this host has version 1");
    }

    private void requireVersionTwo() {
        deploy(2, 1, 2, 3);
        fleet.await(require(1, 2));
    }

    private CompletableFuture<?> require(int host, int version) {
        return fleet.host(host).groups().requireVersion(1, version, Fleet.TIMEOUT);
    }

    private Throwable failure(CompletableFuture<?> call) {
        return fleet.await(call.<Throwable>handle((value, cause) -> cause));
    }

    private void deploy(int version, int... hosts) {
        for (int host : hosts) {
            builds.put("h" + host, version);
            fleet.restart(host);
            fleet.stage.runFor(3000);
        }
    }

    /** Its state has one digit per command: the version in force, which is also the command's result. */
    private static final class Versions implements ConcurrentStateMachine<String> {
        private final int build;
        private volatile String digits = "";

        Versions(int build) {
            this.build = build;
        }

        @Override
        public void update(CommandBatch batch) {
            while (batch.next()) {
                append(String.valueOf(batch.command().applicationVersion()));
                batch.result(batch.command().applicationVersion());
            }
        }

        private void append(String more) {
            assertThat(more.chars()).allMatch(digit -> digit - '0' <= build, "is known to build " + build);
            digits = digits.concat(more);
        }

        @Override
        public Object lookup(Object query) {
            return digits;
        }

        @Override
        public String prepareSnapshot() {
            return digits;
        }

        @Override
        public void saveSnapshot(String view, OutputStream out, SnapshotFiles files, StopSignal stop)
                throws IOException {
            out.write(view.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            append(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }
}
