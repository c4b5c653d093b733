package io.flotilla.integration.host;

import static io.flotilla.integration.host.ThreeHosts.FACTORY;
import static io.flotilla.integration.host.ThreeHosts.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.model.MemberSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Witnesses, leases, imports, log reads and draining, with real disks, sockets and threads. */
@Tag("long")
class GroupFeaturesTest {
    @TempDir
    Path directory;

    private ThreeHosts hosts;

    @BeforeEach
    void open() {
        hosts = new ThreeHosts(directory);
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    @Test
    void twoReplicasAndAWitnessKeepWritingWithoutAnyOneHost() {
        hosts.host(1).startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), FACTORY);
        var members = Map.of("h1", MemberSpec.voter(""), "h2", MemberSpec.voter(""), "h3", MemberSpec.witness(""));
        hosts.host(1).reconfigure(1, members, TIMEOUT).join();

        for (int stopped : List.of(3, 1, 2)) {
            hosts.stop(stopped);
            hosts.write(stopped % 3 + 1, 1, "without " + stopped).join();
            hosts.start(stopped);
            assertLatest(1, 1, "without " + stopped);
            assertLatest(2, 1, "without " + stopped);
        }
        assertThatThrownBy(() -> hosts.host(3).staleRead(1, "latest"))
                .isInstanceOf(FlotillaException.WitnessReplica.class);
    }

    @Test
    void leaseReadsSeeTheWritesOfANewLeader() {
        hosts.create(1);
        hosts.host(1).groups().setLease(1, Duration.ofMillis(900), TIMEOUT).join();

        for (int leader = 1; leader <= 3; leader++) {
            hosts.host(1).transferLeadership(1, leader, TIMEOUT).join();
            hosts.write(leader, 1, "from " + leader).join();
            for (NodeHost host : hosts.all()) {
                assertThat(host.reads().withLease(1, "latest", TIMEOUT).join()).isEqualTo("from " + leader);
            }
        }
    }

    @Test
    void leaseReadNeedsNoFollower() {
        for (int id = 1; id <= 2; id++) {
            hosts.host(id)
                    .startReplica(
                            GroupConfig.founding(1, id, Map.of(1L, "h1", 2L, "h2"))
                                    .withElectionTimeoutMs(3000),
                            FACTORY);
        }
        int id = (int) hosts.host(1).groups().findLeader(1, TIMEOUT).join().replicaId();
        NodeHost leader = hosts.host(id);
        leader.groups().setLease(1, TIMEOUT, TIMEOUT).join();
        hosts.write(id, 1, "leased").join();
        leader.reads().withLease(1, "latest", TIMEOUT).join();
        hosts.host(3 - id).groups().stopReplica(1).join();

        assertThat(leader.reads().withLease(1, "latest", TIMEOUT).join()).isEqualTo("leased");
        assertThatThrownBy(
                        () -> leader.read(1, "latest", Duration.ofMillis(200)).join())
                .hasCauseInstanceOf(FlotillaException.class);
    }

    @Test
    void importedGroupSurvivesARestart() {
        hosts.create(1);
        hosts.write(1, 1, "exported").join();
        Path file = directory.resolve("export");
        hosts.host(1).exportSnapshot(1, file);

        for (int id = 1; id <= 3; id++) {
            hosts.host(id).groups().importSnapshot(GroupConfig.founding(2, id, ThreeHosts.MEMBERS), file, FACTORY);
        }
        hosts.host(3).ready(2, TIMEOUT).join();
        hosts.stop(3);
        hosts.start(3);

        assertLatest(3, 2, "exported");
        hosts.write(3, 2, "changed").join();
        assertLatest(1, 2, "changed");
        assertLatest(1, 1, "exported");
    }

    @Test
    void logIsReadableUntilItIsCompacted() {
        hosts.create(1);
        long index = hosts.write(1, 1, "first").join().index();
        hosts.write(1, 1, "second").join();
        for (NodeHost host : hosts.all()) {
            host.read(1, "latest", TIMEOUT).join();
            assertThat(host.reads().log(1, 1, 4096))
                    .map(entry -> new String(entry.command(), UTF_8))
                    .containsSubsequence("first", "second");
            assertThat(host.reads().log(1, index, 1)).map(LogEntry::index).containsExactly(index);
        }

        hosts.host(1).snapshot(1, TIMEOUT).join();
        Awaitility.await().atMost(TIMEOUT).until(() -> hosts.host(1).info(1).firstIndex() > index);
        assertThatThrownBy(() -> hosts.host(1).reads().log(1, index, 4096))
                .isInstanceOf(FlotillaException.LogCompacted.class);
    }

    @Test
    void closeUnderLoadFailsNoWriteOnOtherHosts() {
        LongStream.rangeClosed(1, 12).forEach(hosts::create);
        LongStream.rangeClosed(1, 12)
                .forEach(group ->
                        hosts.host(1).transferLeadership(group, 1, TIMEOUT).join());
        var acked = new AtomicLong();
        var limit = new AtomicLong(Long.MAX_VALUE);
        List<CompletableFuture<?>> writers = new ArrayList<>();
        for (int i = 0; i < 48; i++) {
            NodeHost host = hosts.host(2 + i % 2);
            long group = 1L + i / 4;
            writers.add(CompletableFuture.runAsync(
                    () -> {
                        do {
                            host.propose(group, new byte[16], TIMEOUT).join();
                        } while (acked.incrementAndGet() < limit.get());
                    },
                    task -> new Thread(task).start()));
        }
        Awaitility.await().atMost(TIMEOUT).until(() -> acked.get() > 1000);

        hosts.stop(1);

        limit.set(acked.get() + 1000);
        writers.forEach(CompletableFuture::join);
    }

    @Test
    void requestDoesNotOvertakeTheStartOfItsReplica() {
        NodeHost host = hosts.host(1);
        List<CompletableFuture<?>> requests = new ArrayList<>();
        for (long group = 1; group <= 500; group++) {
            host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), FACTORY);
            for (int i = 0; i < 50; i++) { // keeps the worker in its request queue during the next start
                requests.add(host.ready(group, TIMEOUT));
            }
        }
        requests.forEach(CompletableFuture::join);
    }

    private void assertLatest(int host, long group, String expected) {
        assertThat(hosts.host(host).read(group, "latest", TIMEOUT).join()).isEqualTo(expected);
    }
}
