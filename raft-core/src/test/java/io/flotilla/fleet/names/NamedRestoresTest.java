package io.flotilla.fleet.names;

import static io.flotilla.fleet.names.NamedHosts.TIMEOUT;
import static io.flotilla.fleet.names.Tenant.word;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.host.names.NameServices;
import io.flotilla.placement.Placement;
import io.flotilla.sim.ClientProcess;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.testkit.FileCounter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Exports, restores and repairs of names. The name acme has the words a and b, and its file only a. */
@Tag("slow")
@SuppressWarnings("NullAway.Init") // set by JUnit, or at the start of each test
class NamedRestoresTest {
    private static final Duration SHORT = Duration.ofSeconds(5);

    @TempDir
    private Path directory;

    private NamedHosts hosts;
    private NamedGroups tenants;
    private Path file;
    private long oldId;

    @AfterEach
    void end() {
        hosts.close();
    }

    private void start(int hostCount, int replicas) {
        hosts = new NamedHosts(hostCount, replicas);
        tenants = hosts.tenants;
        file = directory.resolve("acme");
        oldId = hosts.create("acme", "a");
        hosts.await(tenants.export("acme", file, TIMEOUT));
        hosts.await(tenants.propose("acme", word("b"), TIMEOUT));
    }

    @Test
    void replacementDiscardsLaterWritesOnce() {
        start(3, 3);

        long newId = hosts.await(tenants.replace("acme", oldId, file, TIMEOUT));
        assertThat(hosts.hostsOf(newId)).hasSize(3);
        hosts.await(tenants.propose("acme", word("c"), TIMEOUT));

        assertThat(hosts.await(tenants.replace("acme", oldId, file, TIMEOUT))).isEqualTo(newId);
        assertRefused(tenants.restore("acme", file, TIMEOUT), FlotillaException.InvalidRequest.class);
        assertThat(hosts.words("acme")).containsExactly("a", "c");
        hosts.until(() -> hosts.storedGroups().equals(List.of(newId)));
    }

    @Test
    void callIsARepetitionOnlyWhileTheNameHasItsGroup() {
        start(3, 3);
        Path later = directory.resolve("later");
        hosts.await(tenants.export("acme", later, TIMEOUT));
        long copy = hosts.await(tenants.restore("copy", file, TIMEOUT));
        hosts.await(tenants.propose("copy", word("c"), TIMEOUT));

        assertThat(hosts.await(NamedGroups.of(hosts.host(2)).restore("copy", file, TIMEOUT)))
                .isEqualTo(copy);
        assertThat(hosts.words("copy")).containsExactly("a", "c");
        assertRefused(tenants.restore("copy", later, TIMEOUT), FlotillaException.InvalidRequest.class);
        hosts.await(tenants.destroy("copy", TIMEOUT));
        assertThat(hosts.await(tenants.restore("copy", file, TIMEOUT))).isNotEqualTo(copy);

        long first = hosts.await(tenants.replace("acme", oldId, file, TIMEOUT));
        hosts.await(tenants.propose("acme", word("c"), TIMEOUT));
        assertRefused(tenants.replace("acme", oldId, later, TIMEOUT), FlotillaException.InvalidRequest.class);
        assertThat(hosts.await(tenants.replace("acme", first, file, TIMEOUT))).isNotEqualTo(first);
        assertThat(hosts.words("acme")).containsExactly("a");
        assertRefused(tenants.replace("acme", oldId, file, TIMEOUT), FlotillaException.InvalidRequest.class);
    }

    @Test
    void racingRestoresOfOneFileGetOneGroup() {
        start(3, 3);
        List<CompletableFuture<Long>> calls = hosts.stage.hosts().values().stream()
                .map(host -> NamedGroups.of(host).restore("copy", file, TIMEOUT))
                .toList();

        assertThat(calls.stream().map(hosts::await).distinct().toList())
                .containsExactly(hosts.await(tenants.idOf("copy", TIMEOUT)));
    }

    @Test
    void commandsKeepTheirOrderThroughASwitchAndFailOnlyAsUnavailable() {
        start(3, 3);
        hosts.stage.setDelays(40);
        CompletableFuture<Long> replaced = tenants.replace("acme", oldId, file, TIMEOUT);
        List<CompletableFuture<?>> commands = new ArrayList<>();
        for (int i = 1_000; i < 1_500; i++) {
            commands.add(tenants.propose("acme", word(String.valueOf(i)), TIMEOUT));
            hosts.stage.runFor(10);
        }
        hosts.await(replaced);
        hosts.until(() -> commands.stream().allMatch(CompletableFuture::isDone));

        assertThat(commands)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .extracting(hosts::failure)
                .isNotEmpty()
                .hasOnlyElementsOfType(FlotillaException.Unavailable.class);
        List<String> words = hosts.words("acme");
        assertThat(words.subList(1, words.size()))
                .isSorted()
                .doesNotHaveDuplicates()
                .endsWith("1499");
    }

    @Test
    void fileOfManyChunksIsCopiedThroughOneServer() {
        start(5, 1);
        for (int i = 0; i < 3; i++) {
            hosts.await(tenants.propose("acme", word(String.valueOf(i).repeat(500_000)), TIMEOUT));
        }
        ClientProcess process = hosts.newClient();
        List.of("h2", "h3", "h4", "h5").forEach(host -> process.network().setCut(host, true));
        NamedGroups far = NamedGroups.of(process.client());

        hosts.await(far.export("acme", file, TIMEOUT));
        hosts.await(far.restore("copy", file, TIMEOUT));
        hosts.await(far.export("copy", directory.resolve("copy"), TIMEOUT));

        assertThat(Tenant.State.ofExport(directory.resolve("copy")).words())
                .hasSize(5)
                .isEqualTo(Tenant.State.ofExport(file).words());
    }

    @Test
    void oddNameGetsNoFirstGroupButKeepsItsOwn() {
        start(3, 3);
        for (String odd : List.of("acme ", "\u00a0acme", "M\ufffdller")) {
            assertRefused(tenants.create(odd, TIMEOUT), FlotillaException.InvalidRequest.class);
            assertRefused(tenants.restore(odd, file, TIMEOUT), FlotillaException.InvalidRequest.class);
        }
        // Records the name as a host would report it from release 0.13.
        NamedGroups.Entry old = new NamedGroups.Entry("old ", NameServices.FIRST_ID + 7);
        hosts.await(hosts.host(1).groups().create(old.groupId(), TIMEOUT));
        byte[] entry = NameServices.ENTRY.repeated().encoder().apply(List.of(old));
        byte[] addNames = ByteBuffer.allocate(9 + entry.length)
                .put((byte) -7)
                .putLong(0)
                .put(entry)
                .array();
        hosts.await(hosts.host(1).propose(Placement.METADATA_GROUP, addNames, TIMEOUT, Routing.FORWARD));

        assertThat(hosts.create("old ", "a")).isEqualTo(old.groupId());
        assertThat(hosts.words("old ")).containsExactly("a");
        hosts.await(tenants.destroy("old ", TIMEOUT));
    }

    @Test
    void wrongFilesChangeNothing() throws IOException {
        start(3, 3);
        long copyId = hosts.await(tenants.restore("copy", file, TIMEOUT));
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 20] ^= 1;
        Path damaged = Files.write(directory.resolve("damaged"), bytes);

        assertThat(assertRefused(tenants.replace("copy", copyId, file, TIMEOUT), FlotillaException.BadSnapshot.class))
                .hasMessageContaining("an export of \"acme\", not of \"copy\"");
        assertRefused(tenants.replace("acme", oldId, damaged, TIMEOUT), FlotillaException.BadSnapshot.class);
        assertRefused(tenants.restore("new", directory.resolve("none"), TIMEOUT), FlotillaException.BadSnapshot.class);
        assertRefused(
                tenants.export("acme", directory.resolve("no/file"), TIMEOUT), FlotillaException.SnapshotFailed.class);
        assertRefused(tenants.export("none", file, TIMEOUT), FlotillaException.UnknownGroup.class);

        assertThat(hosts.words("acme")).containsExactly("a", "b");
        assertThat(hosts.storedGroups()).containsExactlyInAnyOrder(oldId, copyId);
    }

    @Test
    void failedExportLeavesTheEarlierFile() {
        start(3, 3);
        hosts.stage.crash("h2");
        hosts.stage.crash("h3");

        assertRefused(tenants.export("acme", file, SHORT), FlotillaException.DeadlineExceeded.class);

        assertThat(Tenant.State.ofExport(file).words()).containsExactly("a");
        assertThat(directory.toFile().list()).containsExactly("acme");
    }

    @Test
    void exportEndsWithTheFailureOfItsSnapshot() {
        start(3, 3);
        hosts.stage.hosts().keySet().forEach(host -> hosts.stage.snapshots(host).setFull(true));

        assertThat(assertRefused(tenants.export("acme", file, TIMEOUT), FlotillaException.SnapshotFailed.class))
                .hasMessageContaining("cannot export the group");
    }

    @Test
    void oldGroupServesUntilTheNewOneHasAllCopiesWithoutItsCaller() {
        start(3, 3);
        hosts.stage.crash("h3");
        hosts.stage.runFor(5_000);
        ClientProcess caller = hosts.newClient();

        FlotillaException timeout =
                hosts.failure(NamedGroups.of(caller.client()).replace("acme", oldId, file, SHORT));
        caller.kill();
        assertThat(timeout.outcome()).isEqualTo(Outcome.UNKNOWN);
        hosts.until(() -> hosts.statuses().contains("cannot finish the restore"));
        assertThat(hosts.statuses()).doesNotContain("acme");
        assertThat(hosts.words("acme")).containsExactly("a", "b");
        assertThat(hosts.await(hosts.host(1).groups().list(TIMEOUT)).values())
                .containsExactlyInAnyOrder(GroupState.ACTIVE, GroupState.CREATING);
        hosts.start(3);

        hosts.until(() -> !hosts.storedGroups().contains(oldId));
        assertThat(hosts.words("acme")).containsExactly("a");
    }

    @Test
    void repeatedCallJoinsTheRestoreAndAnotherFileIsRefused() {
        start(3, 3);
        Path later = directory.resolve("later");
        hosts.await(tenants.export("acme", later, TIMEOUT));
        hosts.stage.crash("h3");
        hosts.failure(tenants.restore("copy", file, Duration.ofSeconds(15)));

        assertRefused(tenants.restore("copy", later, TIMEOUT), FlotillaException.InvalidRequest.class);
        CompletableFuture<Long> again = tenants.restore("copy", file, TIMEOUT);
        CompletableFuture<Long> created = tenants.create("copy", TIMEOUT);
        hosts.stage.runFor(2_000);
        hosts.start(3);

        assertThat(hosts.await(created)).isEqualTo(hosts.await(again));
        assertThat(hosts.words("copy")).containsExactly("a");
    }

    @Test
    void restoreWithoutProgressOrWithoutItsNameIsAborted() {
        start(3, 3);
        hosts.stage.crash("h3");
        hosts.stage.runFor(5_000);
        CompletableFuture<Long> replaced = tenants.replace("acme", oldId, file, Duration.ofMinutes(15));
        CompletableFuture<Long> restored = tenants.restore("copy", file, Duration.ofMinutes(15));
        hosts.stage.runFor(10_000);

        hosts.await(tenants.destroy("copy", TIMEOUT));
        hosts.failure(restored);
        hosts.stage.runFor(580_000);
        assertThat(replaced).isNotDone();

        assertRefused(replaced, FlotillaException.Unavailable.class);
        hosts.until(() -> hosts.storedGroups().equals(List.of(oldId)));
        assertThat(hosts.words("acme")).containsExactly("a", "b");
    }

    @Test
    void restoreIsAbortedWhileAHostFailsToOpenOneReplicaAfterAnother() {
        start(3, 3);
        hosts.machines = host -> StateMachineFactory.inMemory((group, replica) -> {
            if (replica == 1) {
                return new Tenant(group);
            }
            throw new IllegalStateException("no file handles");
        });

        CompletableFuture<Long> replaced = tenants.replace("acme", oldId, file, Duration.ofMinutes(15));
        hosts.stage.runFor(600_000);

        assertRefused(replaced, FlotillaException.Unavailable.class);
        hosts.until(() -> hosts.storedGroups().equals(List.of(oldId)));
        assertThat(hosts.words("acme")).containsExactly("a", "b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"checkpoint", "verify"})
    void copyThatIsSlowButMakesProgressIsNotAborted(String slowCall) {
        hosts = NamedHosts.withSlowCalls();
        file = directory.resolve("acme");
        hosts.machines = host ->
                StateMachineFactory.inDirectory(directory.resolve(host), (group, replica) -> new FileCounter(100) {
                    @Override
                    public void finishCheckpoint(Path target, StopSignal stop) {
                        work("checkpoint", stop);
                    }

                    @Override
                    public void verify(StopSignal stop) {
                        work("verify", stop);
                    }

                    private void work(String call, StopSignal stop) {
                        for (int i = 0; i < 130 && call.equals(slowCall) && group != oldId && !stop.isStopped(); i++) {
                            hosts.stage.block(host, 5_000);
                        }
                    }
                });
        oldId = hosts.create("acme", "a");
        hosts.await(hosts.tenants.export("acme", file, TIMEOUT));

        CompletableFuture<Long> replaced = hosts.tenants.replace("acme", oldId, file, Duration.ofMinutes(30));
        hosts.stage.runFor(620_000);

        assertThat(replaced).isNotDone();
        assertThat(hosts.statuses()).doesNotContain("cannot finish the restore");
        assertThat(hosts.await(replaced)).isNotEqualTo(oldId);
    }

    @Test
    void groupWithoutAQuorumIsReplacedByForce() {
        start(5, 1);
        hosts.stage.crash(hosts.hostsOf(oldId).get(0));
        hosts.stage.runFor(5_000);

        CompletableFuture<Long> replaced = tenants.replace("acme", oldId, file, Duration.ofMinutes(2));
        hosts.until(() -> hosts.statuses().contains("cannot destroy the named group " + oldId));
        hosts.await(tenants.forceDestroy("acme", oldId, TIMEOUT));

        assertThat(hosts.await(replaced)).isNotEqualTo(oldId);
        assertThat(hosts.words("acme")).containsExactly("a");
    }

    @Test
    void replacementOfAGroupThatIsDestroyedMeanwhileAdvisesARestore() {
        start(3, 3);
        hosts.stage.crash("h3");
        hosts.stage.runFor(5_000);
        CompletableFuture<Long> replaced = tenants.replace("acme", oldId, file, Duration.ofMinutes(2));
        hosts.stage.runFor(10_000);

        hosts.await(hosts.host(1).groups().forceDestroy(oldId, TIMEOUT));
        assertThat(hosts.failure(replaced)).hasMessageContaining("restore the name if it is free");
        hosts.start(3);

        hosts.await(tenants.restore("acme", file, TIMEOUT));
        assertThat(hosts.words("acme")).containsExactly("a");
    }

    @Test
    void importUnderAnotherIdTakesNoName() {
        start(3, 3);

        hosts.host(1).groups().importSnapshot(GroupConfig.founding(7, 1, Map.of(1L, "h1")), file, Tenant.FACTORY);

        assertThat(hosts.host(1).info(7).membership().features().name()).isEmpty();
    }

    @Test
    void importIntoAnotherClusterTakesNoNameUnderTheSameIdEither() {
        start(3, 3);
        hosts.close();
        hosts = new NamedHosts(3, 3);
        long ownId = hosts.await(NamedGroups.of(hosts.host(2)).create("acme", TIMEOUT));
        hosts.host(1).groups().importSnapshot(GroupConfig.founding(oldId, 1, Map.of(1L, "h1")), file, Tenant.FACTORY);
        hosts.until(() -> hosts.hostsOf(oldId).size() == 3);

        hosts.catalog.repair("h1");
        List.of(1, 2, 3).forEach(hosts::start);

        assertThat(hosts.await(hosts.tenants.list("", "", 10, TIMEOUT)))
                .containsExactly(new NamedGroups.Entry("acme", ownId));
    }

    @Test
    void namesThatARepairHasLostReturnOnceAllHostsHaveReported() {
        hosts = new NamedHosts(5, 3);
        tenants = hosts.tenants;
        hosts.await(hosts.host(1).groups().create(1, TIMEOUT));
        hosts.await(hosts.host(1).groups().stopReplica(Placement.METADATA_GROUP));
        long groupId = hosts.create("acme", "a");

        hosts.catalog.repair("h1");
        List.of(1, 2, 3, 4).forEach(hosts::start);
        NamedGroups fresh = NamedGroups.of(hosts.host(2));

        assertThat(hosts.failure(fresh.idOf("none", TIMEOUT))).isInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(hosts.failure(fresh.create("acme", SHORT))).isInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(hosts.statuses()).contains("until hosts [h5] have reported");
        hosts.start(5);
        assertThat(hosts.await(fresh.create("acme", TIMEOUT))).isEqualTo(groupId);
        assertThat(hosts.words("acme")).containsExactly("a");
    }

    @Test
    void nameWithTwoGroupsAfterARepairLeadsToNoneUntilOneIsDestroyed() {
        start(3, 3);
        hosts.stage.crash("h3");
        hosts.failure(tenants.replace("acme", oldId, file, Duration.ofSeconds(15)));

        hosts.catalog.repair("h1");
        List.of(1, 2, 3).forEach(hosts::start);
        hosts.until(() -> hosts.statuses().contains("have the same name"));

        assertThat(hosts.failure(tenants.idOf("acme", TIMEOUT)))
                .hasMessageContaining("destroy all but one")
                .hasMessageContaining("the id that it was given is the old group");
        List<NamedGroups.Entry> both = hosts.await(tenants.list("", "", 1, TIMEOUT));
        assertThat(both).hasSize(2);
        both.stream()
                .filter(entry -> entry.groupId() != oldId)
                .forEach(entry -> hosts.await(tenants.destroy("acme", entry.groupId(), TIMEOUT)));
        assertThat(hosts.await(tenants.idOf("acme", TIMEOUT))).isEqualTo(oldId);
    }

    private FlotillaException assertRefused(CompletableFuture<?> call, Class<? extends FlotillaException> type) {
        FlotillaException failure = hosts.failure(call);
        assertThat(failure).isInstanceOf(type);
        assertThat(failure.outcome()).as(failure.getMessage()).isEqualTo(Outcome.NOT_APPLIED);
        return failure;
    }
}
