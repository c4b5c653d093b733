package io.flotilla.fleet.names;

import static io.flotilla.fleet.names.NamedHosts.TIMEOUT;
import static io.flotilla.fleet.names.Tenant.word;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.NamedGroups.Entry;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.placement.Placement;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Creating, calling, listing and destroying names, on three hosts. */
@Tag("slow")
class NamedCallsTest {
    private final NamedHosts hosts = new NamedHosts(3, 3);
    private final NamedGroups tenants = hosts.tenants;

    @AfterEach
    void end() {
        hosts.close();
    }

    @Test
    void nameGetsANewGroupAfterItsDestruction() {
        long first = hosts.create("acme", "a");
        assertThat(first).isBetween(1L << 52, (1L << 53) - 1);
        assertThat(hosts.create("acme")).isEqualTo(first);
        NamedGroups other = NamedGroups.of(hosts.host(2));

        hosts.await(other.destroy("acme", TIMEOUT));
        assertThat(hosts.failure(tenants.query("acme", word(""), TIMEOUT)))
                .isInstanceOf(FlotillaException.UnknownGroup.class)
                .hasMessageContaining("no group has the name \"acme\"");
        assertThat(hosts.failure(other.destroy("acme", TIMEOUT))).isInstanceOf(FlotillaException.UnknownGroup.class);
        long second = hosts.await(other.create("acme", TIMEOUT));
        hosts.await(tenants.destroy("acme", first, TIMEOUT));

        assertThat(hosts.await(tenants.idOf("acme", TIMEOUT))).isEqualTo(second).isNotEqualTo(first);
        assertThat(hosts.words("acme")).isEmpty();
        hosts.until(() -> hosts.storedGroups().equals(List.of(second)));
    }

    @Test
    void commandsOfAStaleCallerReachTheSuccessorInOrder() {
        hosts.create("acme", "old");
        NamedGroups other = NamedGroups.of(hosts.host(2));
        hosts.await(other.destroy("acme", TIMEOUT));
        hosts.await(other.create("acme", TIMEOUT));
        List<String> words = IntStream.range(0, 50).mapToObj(i -> "w" + i).toList();

        words.stream()
                .map(each -> tenants.propose("acme", word(each), TIMEOUT))
                .toList()
                .forEach(hosts::await);

        assertThat(hosts.words("acme")).isEqualTo(words);
    }

    @Test
    void cancelledCommandIsNotSentAfterAnOutage() {
        hosts.create("acme", "kept");
        NamedGroups onHost = NamedGroups.of(hosts.host(1));
        hosts.await(onHost.propose("acme", word("too"), TIMEOUT));
        List.of("h2", "h3").forEach(hosts.stage::crash);
        hosts.stage.runFor(8_000);

        var calls = List.of(tenants.propose("acme", word("a"), TIMEOUT), onHost.propose("acme", word("b"), TIMEOUT));
        hosts.stage.runFor(2_000);
        calls.forEach(call -> assertThat(call.cancel(true)).isTrue());
        List.of("h2", "h3").forEach(hosts::open);
        hosts.stage.runFor(20_000);

        assertThat(hosts.words("acme")).containsExactly("kept", "too");
    }

    @Test
    void groupThatIsDestroyedByItsIdFreesItsName() {
        long first = hosts.create("acme", "a");

        hosts.await(hosts.host(1).groups().destroy(first, TIMEOUT));

        assertThat(hosts.create("acme")).isNotEqualTo(first);
        assertThat(hosts.words("acme")).isEmpty();
    }

    @Test
    void knownNamesWorkWithoutTheCatalog() {
        hosts.create("known", "a");
        hosts.await(NamedGroups.of(hosts.host(1)).create("other", TIMEOUT));
        hosts.await(hosts.host(1).groups().stopReplica(Placement.METADATA_GROUP));
        hosts.await(hosts.host(2).groups().stopReplica(Placement.METADATA_GROUP));

        hosts.await(tenants.propose("known", word("b"), TIMEOUT));
        long startMs = hosts.stage.nowMs();
        FlotillaException failure = hosts.failure(tenants.propose("other", word("b"), Duration.ofSeconds(5)));

        assertThat(hosts.stage.nowMs() - startMs).isBetween(5_000L, 5_050L);
        assertThat(failure).isInstanceOf(FlotillaException.DeadlineExceeded.class);
        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(hosts.words("known")).containsExactly("a", "b");
    }

    @Test
    void knownNameOutlastsAnOutageOfItsGroupWithoutTheCatalog() {
        try (NamedHosts five = new NamedHosts(5, 1)) {
            String holder = five.hostsOf(five.create("known", "a")).get(0);
            List<String> others = five.catalog.members().stream()
                    .filter(host -> !host.equals(holder))
                    .toList();
            NamedGroups caller = NamedGroups.of(five.stage.host(others.get(0)));
            five.await(caller.idOf("known", TIMEOUT));
            others.forEach(host -> five.await(five.stage.host(host).groups().stopReplica(Placement.METADATA_GROUP)));
            five.stage.crash(holder);
            five.failure(caller.query("known", word(""), Duration.ofSeconds(10)));
            five.stage.runFor(10_000);

            five.open(holder);

            five.await(caller.propose("known", word("b"), TIMEOUT));
            assertThat(five.words("known")).containsExactly("a", "b");
        }
    }

    @Test
    void callersThatCreateOneNameAtOnceGetOneGroup() {
        List<CompletableFuture<Long>> created = IntStream.range(0, 9)
                .mapToObj(i -> NamedGroups.of(hosts.host(1 + i % 3)).create("acme", TIMEOUT))
                .toList();

        List<Long> ids = created.stream().map(hosts::await).distinct().toList();

        assertThat(ids).hasSize(1).isEqualTo(hosts.storedGroups());
    }

    @Test
    void namesAreListedInPagesAndSurviveASnapshot() {
        List<Entry> all = new ArrayList<>();
        for (String name : List.of("a", "b", "b/1", "b/2", "b/\u00fc \ud83d\ude00", "c".repeat(255))) {
            all.add(new Entry(name, hosts.create(name)));
        }
        for (int host = 1; host <= 3; host++) {
            hosts.await(hosts.host(host).snapshot(Placement.METADATA_GROUP, TIMEOUT));
            hosts.stage.crash("h" + host);
            hosts.start(host);
        }

        assertThat(hosts.await(tenants.list("", "", 10, TIMEOUT))).isEqualTo(all);
        assertThat(hosts.await(tenants.list("b", "", 2, TIMEOUT))).isEqualTo(all.subList(1, 3));
        assertThat(hosts.await(tenants.list("b", "b/1", 3, TIMEOUT))).isEqualTo(all.subList(3, 5));
        assertThat(hosts.await(tenants.list("b", "b", 1, TIMEOUT))).isEqualTo(all.subList(2, 3));
    }

    @Test
    void invalidArgumentsAreRefused() {
        long groupId = hosts.create("acme");
        hosts.create("other");

        assertThat(List.of(
                        tenants.create("", TIMEOUT),
                        tenants.create("x".repeat(256), TIMEOUT),
                        tenants.propose("line\n", word("a"), TIMEOUT),
                        tenants.query("\ud83d", word("a"), TIMEOUT),
                        tenants.list("", "", 0, TIMEOUT),
                        tenants.destroy("acme", 7, TIMEOUT),
                        tenants.destroy("other", groupId, TIMEOUT),
                        tenants.forceDestroy("other", groupId, TIMEOUT)))
                .extracting(hosts::failure)
                .hasOnlyElementsOfType(FlotillaException.InvalidRequest.class);
        assertThat(hosts.words("acme")).isEmpty();
    }

    @Test
    void onlyCallsByNameNeedNoAdministrator(@TempDir Path directory) {
        long groupId = hosts.create("acme");
        Path file = directory.resolve("acme");
        hosts.await(tenants.export("acme", file, TIMEOUT));
        hosts.access = ClientAccess.writers(ClientAccess.ANY_CLIENT);
        NamedGroups writer = NamedGroups.of(hosts.newClient().client());

        hosts.await(writer.propose("acme", word("a"), TIMEOUT));

        assertThat(List.of(
                        writer.create("new", TIMEOUT),
                        writer.list("", "", 1, TIMEOUT),
                        writer.export("acme", file, TIMEOUT),
                        writer.restore("new", file, TIMEOUT),
                        writer.replace("acme", groupId, file, TIMEOUT),
                        writer.destroy("acme", TIMEOUT),
                        writer.forceDestroy("acme", groupId, TIMEOUT)))
                .extracting(hosts::failure)
                .hasOnlyElementsOfType(FlotillaException.PermissionDenied.class);
    }

    @Test
    void nothingNewIsStoredUntilTheFirstNameWhichNeedsOnlyAQuorum() {
        hosts.await(hosts.host(1).groups().create(1, TIMEOUT));
        assertThat(hosts.await(tenants.list("", "", 1, TIMEOUT))).isEmpty();
        assertThat(hosts.failure(tenants.idOf("acme", TIMEOUT))).isInstanceOf(FlotillaException.UnknownGroup.class);
        assertThat(catalogVersion()).isLessThan(MembershipCodec.NAMES_VERSION);
        hosts.stage.crash("h3");

        var created = tenants.create("acme", TIMEOUT);

        hosts.until(() -> catalogVersion() == MembershipCodec.NAMES_VERSION);
        hosts.start(3);
        assertThat(hosts.await(created)).isEqualTo(hosts.await(tenants.idOf("acme", TIMEOUT)));
    }

    @Test
    void clusterThatDeclinesNamedGroupsRecordsNothing() {
        hosts.machines = host -> null;

        FlotillaException failure = hosts.failure(tenants.create("acme", TIMEOUT));

        assertThat(failure).isInstanceOf(FlotillaException.InvalidRequest.class).hasMessageContaining("resolver");
        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(hosts.await(hosts.host(1).groups().list(TIMEOUT))).isEmpty();
        assertThat(catalogVersion()).isLessThan(MembershipCodec.NAMES_VERSION);
    }

    private int catalogVersion() {
        return MembershipCodec.encode(
                hosts.host(1).info(Placement.METADATA_GROUP).membership())[0];
    }

    @Test
    void hostThatIsStartingRefusesNoCallPermanently() {
        long groupId = hosts.create("acme");
        hosts.stage.crash("h1");
        NamedGroups caller = NamedGroups.of(
                hosts.stage.startClient("h5", List.of("h1:1"), config -> {}).client());
        CompletableFuture<Long> found = caller.idOf("acme", TIMEOUT);
        hosts.settings = hosts.settings.andThen(config -> config.resolver(new ReplicaResolver() {
            @Override
            public StateMachineFactory factory(long group) {
                return Tenant.FACTORY;
            }

            @Override
            public int placementElectionTimeoutMs() {
                hosts.stage.runFor(5_000); // the metadata replica is slow to start
                return 0;
            }
        }));

        hosts.start(1);

        assertThat(hosts.await(found)).isEqualTo(groupId);
    }

    @Test
    void groupKeepsItsNameAndStartsWithTheRequiredVersion() {
        for (int host = 1; host <= 3; host++) {
            hosts.settings = hosts.settings.andThen(config -> config.applicationVersion(2));
            hosts.stage.crash("h" + host);
            hosts.start(host);
        }
        long first = hosts.create("acme");
        hosts.await(hosts.host(1).groups().requireVersion(first, 2, TIMEOUT));
        hosts.await(hosts.host(1).groups().setLease(first, Duration.ofMillis(100), TIMEOUT));
        hosts.stage.runFor(3_000);

        long second = hosts.create("other");

        assertThat(hosts.host(1).info(first).membership().features().name()).isEqualTo("acme");
        assertThat(hosts.host(1).info(second).membership().features().applicationVersion())
                .isEqualTo(2);
    }
}
