package io.flotilla.sim.fleet.episode;

import static io.flotilla.sim.fleet.episode.StateHosts.GROUP;
import static io.flotilla.sim.fleet.episode.StateHosts.MEMBERS;
import static io.flotilla.sim.fleet.episode.StateHosts.TABLE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.statemachine.ReserveUse;
import io.flotilla.statemachine.testkit.fs.CrashFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A leader refuses commands before the state disks of its quorum are full. */
@Tag("slow")
class ReserveTest {
    private static final int RESERVE = 800_000;
    private static final byte[] ORDINARY = {0};
    private static final byte[] FREEING = {1};
    /** The state machine throws when it is asked about this one. */
    private static final byte[] MALFORMED = {};

    private final StateHosts hosts = new StateHosts(1, Duration.ZERO);
    private final Episode episode = hosts.episode;
    private final AtomicLong unflushedBytes = new AtomicLong();

    @BeforeEach
    void restartWithAClassifyingStateMachine() {
        hosts.counters = () -> new CheckedCounter(TABLE_BYTES) {
            @Override
            public ReserveUse reserveUse(ByteBuffer command) {
                return command.get() == FREEING[0] ? ReserveUse.MOST : ReserveUse.NONE;
            }

            @Override
            public long unflushedBytes() {
                return unflushedBytes.get();
            }
        };
        for (String hostId : MEMBERS) {
            hosts.crash(hostId);
            episode.open(hostId);
            hosts.writeFor(3_000);
        }
    }

    @AfterEach
    void close() {
        hosts.close();
    }

    @Test
    void commandsNeedAQuorumOfReachableVotersOutsideTheReserveAndResume() throws IOException {
        String leader = hosts.leader();
        List<String> followers =
                MEMBERS.stream().filter(id -> !id.equals(leader)).toList();
        leave(RESERVE - 1, followers.get(0));
        hosts.stage.runFor(120_000); // the group falls asleep
        hosts.writeFor(3_000);

        leave(RESERVE - 1, followers.get(1));
        assertThat(ordinary())
                .isInstanceOfSatisfying(
                        FlotillaException.Busy.class,
                        busy -> assertThat(busy.outcome()).isEqualTo(Outcome.NOT_APPLIED))
                .hasMessageContainingAll("host " + followers.get(0) + " has 799999 bytes free", "keeps 800000");
        assertThat(hosts.scan(leader)).isTrue();
        assertThat(episode.await(hosts.host(leader).groups().checkConsistency(GROUP, Episode.TIMEOUT))
                        .isConsistent())
                .isTrue();

        leave(2 * RESERVE, followers.get(1));
        hosts.writeFor(3_000);
        hosts.crash(followers.get(1));
        hosts.stage.runFor(15_000);
        assertThat(ordinary()).isInstanceOf(FlotillaException.Busy.class);
        episode.open(followers.get(1));
        hosts.stage.runFor(5_000);
        hosts.writeFor(3_000);
    }

    @Test
    void eachKindOfCommandUsesItsShareOfTheReserve() throws IOException {
        leaveOnAll(RESERVE / 2 + 10_000);
        assertThat(ordinary()).isInstanceOf(FlotillaException.Busy.class);
        assertThat(propose(MALFORMED)).isInstanceOf(FlotillaException.Busy.class);
        for (String hostId : List.of("h1", "h2", "h3", "h5")) {
            assertThat(marked(hostId)).as("through %s", hostId).isNull();
        }

        leaveOnAll(RESERVE / 2 - 10_000);
        assertThat(marked("h5")).isInstanceOf(FlotillaException.Busy.class);
        assertThat(propose(FREEING)).isNull();
        assertThat(hosts.failureOf(hosts.host("h4").sessions().propose(GROUP, FREEING, Episode.TIMEOUT)))
                .as("with a new session")
                .isNull();

        leaveOnAll(RESERVE / 8 - 10_000);
        assertThat(propose(FREEING)).isInstanceOf(FlotillaException.Busy.class);
    }

    @Test
    void openReserveAdmitsAllCommandsForAWhileDownToAQuarter() throws IOException {
        leaveOnAll(RESERVE / 4 + 10_000);
        MEMBERS.forEach(id -> hosts.host(id).openReserve(Duration.ofSeconds(30)));
        hosts.stage.runFor(1_000);
        assertThat(ordinary()).isNull();
        assertThat(hosts.host("h1").status()).contains("commands may use the reserve");
        assertThat(propose(new byte[20_000])).isInstanceOf(FlotillaException.Busy.class);

        hosts.stage.runFor(30_000);
        assertThat(ordinary()).isInstanceOf(FlotillaException.Busy.class);
        assertThatThrownBy(() -> hosts.host("h1").openReserve(Duration.ofDays(2)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void unflushedAndNewlyAdmittedBytesCount() throws IOException {
        leaveOnAll(RESERVE + 100_000);
        List<? extends CompletableFuture<?>> burst = Stream.generate(() ->
                        hosts.host(hosts.leader()).propose(GROUP, new byte[10_000], Episode.TIMEOUT, Routing.FORWARD))
                .limit(50)
                .toList();
        assertThat(burst.stream().filter(call -> hosts.failureOf(call) == null).count())
                .isBetween(1L, 10L);
        hosts.stage.runFor(3_000);
        assertThat(ordinary()).isNull();

        unflushedBytes.set(100_000);
        hosts.stage.runFor(1_000);
        assertThat(ordinary()).isInstanceOf(FlotillaException.Busy.class);
    }

    @Test
    void fullestVoterCountsOnceAQuorumIsNearItsReserveAndUntilItPauses() throws IOException {
        leave(RESERVE / 2 - 1, "h3");
        assertThat(ordinary()).isNull();

        leave(2 * RESERVE, "h2");
        assertThat(ordinary()).hasMessageContainingAll("not every voter has space", "host h3 has 399999 bytes free");
        assertThat(propose(FREEING)).isNull();

        leave(RESERVE / 20, "h3");
        assertThat(ordinary()).isNull();
    }

    @Test
    void newLeaderRefusesToo() throws IOException {
        leaveOnAll(RESERVE - 1);
        String former = hosts.leader();
        hosts.crash(former);
        episode.open(former);
        hosts.stage.runFor(10_000);
        assertThat(ordinary()).isInstanceOf(FlotillaException.Busy.class);
    }

    private @Nullable Throwable ordinary() {
        return hosts.failureOf(hosts.host("h5").sessions().propose(GROUP, ORDINARY, Episode.TIMEOUT));
    }

    private @Nullable Throwable marked(String hostId) {
        return hosts.failureOf(hosts.host(hostId).sessions().usingReserve().propose(GROUP, ORDINARY, Episode.TIMEOUT));
    }

    private @Nullable Throwable propose(byte[] command) {
        return hosts.failureOf(hosts.host("h1").propose(GROUP, command, Episode.TIMEOUT, Routing.FORWARD));
    }

    private void leaveOnAll(int freeBytes) throws IOException {
        for (String hostId : MEMBERS) {
            leave(freeBytes, hostId);
        }
    }

    private void leave(int freeBytes, String hostId) throws IOException {
        CrashFileSystem disk = hosts.disk(hostId);
        hosts.stage.runFor(6_000); // the state machine syncs
        disk.setCapacity(10L * RESERVE);
        Files.deleteIfExists(disk.getPath("/other"));
        Files.write(disk.getPath("/other"), new byte[(int) (10L * RESERVE - freeBytes - disk.usedBytes())]);
        hosts.stage.runFor(2_000);
    }
}
