package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.TypedStateMachine;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInput;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Group 1 runs on h1 and h2; h4 has no replica. */
class GroupClientTest {
    private static final Codec<Long> NUMBER = Codec.of((value, out) -> out.writeLong(value), DataInput::readLong);
    private static final Codec<String> TEXT = Codec.of((value, out) -> out.writeUTF(value), DataInput::readUTF);
    private static final GroupCodec<Long, String, String> CODEC = new GroupCodec<>(NUMBER, TEXT, TEXT);

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY);

    private static final class Sum extends TypedStateMachine<Long, String, String> {
        private long sum;

        Sum() {
            super(CODEC);
        }

        @Override
        protected String apply(Long command, long index) {
            sum += command;
            return sum + " at " + index;
        }

        @Override
        protected String query(String unit) {
            return sum + unit;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
            out.write(NUMBER.encode(sum));
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws Exception {
            sum = NUMBER.decode(in.readAllBytes());
        }
    }

    @BeforeEach
    void createGroup() {
        var factory = StateMachineFactory.inMemory((group, replica) -> new Sum());
        for (int host = 1; host <= 2; host++) {
            fleet.host(host).startReplica(GroupConfig.founding(1, host, Map.of(1L, "h1", 2L, "h2")), factory);
        }
        fleet.await(fleet.host(1).transferLeadership(1, 1, TIMEOUT));
    }

    private GroupClient<Long, String, String> client(int host) {
        return GroupClient.of(fleet.host(host), 1, CODEC);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void writesAndReadsWorkOnAnyHost(int host) {
        GroupClient.Applied<String> write = fleet.await(client(host).propose(5L, TIMEOUT));
        assertThat(write.result()).isEqualTo("5 at " + write.index());

        Session session = fleet.await(client(host).openSession(TIMEOUT));
        assertThat(fleet.await(client(host).propose(session, 2L, TIMEOUT)).result())
                .startsWith("7 at");
        assertThat(fleet.await(client(host).read("kg", TIMEOUT))).isEqualTo("7kg");
        assertThat(fleet.await(client(host).readWithLease("m", TIMEOUT))).isEqualTo("7m");
    }

    @Test
    void localReadsNeedNoQuorum() {
        fleet.await(fleet.host(1).groups().setLease(1, Duration.ofMillis(900), TIMEOUT));
        fleet.stage.runFor(1000);
        long index = fleet.await(client(1).propose(5L, TIMEOUT)).index();
        fleet.await(client(1).readWithLease("", TIMEOUT));
        fleet.mute(1, 2);

        assertThat(fleet.await(client(1).readWithLease("", TIMEOUT))).isEqualTo("5");
        assertThat(fleet.await(client(1).readAtIndex(index, "", TIMEOUT))).isEqualTo("5");
        assertThat(client(1).staleRead("")).isEqualTo("5");
        assertNotApplied(client(1).readAtIndex(index + 1, "", Fleet.SHORT), FlotillaException.DeadlineExceeded.class);
        assertNotApplied(client(4).readAtIndex(index, "", TIMEOUT), FlotillaException.UnknownGroup.class);
    }

    @Test
    void repeatOnAnotherHostReturnsTheFirstResult() {
        SessionCommand command = client(2).prepare(fleet.await(client(2).openSession(TIMEOUT)), 5L);
        String first = fleet.await(client(2).submit(command, TIMEOUT)).result();

        assertThat(fleet.await(client(4).submit(command, TIMEOUT)).result()).isEqualTo(first);
        assertThat(client(1).staleRead("")).isEqualTo("5");
    }

    @Test
    void cancellationEndsRetries() {
        Session session = fleet.await(client(4).openSession(TIMEOUT));
        fleet.mute(1, 4);
        client(4).propose(session, 5L, TIMEOUT).cancel(false);
        fleet.stage.runFor(500);
        fleet.stage.heal();
        fleet.stage.runFor(TIMEOUT.toMillis());

        assertThat(fleet.await(client(4).read("", TIMEOUT))).isEqualTo("0");
    }

    @Test
    void sessionOfAnotherGroupIsRejected() {
        Session session = fleet.await(client(1).openSession(TIMEOUT));
        var other = GroupClient.of(fleet.host(1), 2, CODEC);

        assertNotApplied(other.propose(session, 5L, TIMEOUT), FlotillaException.InvalidRequest.class);
        assertNotApplied(other.submit(client(1).prepare(session, 5L), TIMEOUT), FlotillaException.InvalidRequest.class);
        assertThatThrownBy(() -> other.prepare(session, 5L)).isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void encodingFailureSendsNothing() {
        var client = GroupClient.of(fleet.host(1), 1, new GroupCodec<>(TEXT, TEXT, TEXT));
        String tooLongForCodec = "x".repeat(70_000);

        assertNotApplied(client.propose(tooLongForCodec, TIMEOUT), FlotillaException.InvalidRequest.class);
        assertNotApplied(client.read(tooLongForCodec, TIMEOUT), FlotillaException.InvalidRequest.class);
        assertThat(fleet.await(client.read("", TIMEOUT))).isEqualTo("0");
    }

    @Test
    void decodingFailureReportsThatTheWriteWasApplied() {
        Codec<String> broken = Codec.of((value, out) -> out.writeUTF(value), in -> {
            throw new NoClassDefFoundError("Parser");
        });
        var client = GroupClient.of(fleet.host(4), 1, new GroupCodec<>(NUMBER, TEXT, broken));

        fleet.assertFails(client.propose(5L, TIMEOUT), FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
        assertNotApplied(client.read("", TIMEOUT), FlotillaException.LookupFailed.class);
        assertThat(client(1).staleRead("")).isEqualTo("5");
    }

    @Test
    void undecodableQueryFailsAloneButUndecodableCommandQuarantines() {
        var swapped = GroupClient.of(fleet.host(1), 1, new GroupCodec<>(TEXT, NUMBER, TEXT));

        assertNotApplied(swapped.read(5L, TIMEOUT), FlotillaException.LookupFailed.class);
        assertNotApplied(fleet.host(1).read(1, "not bytes", TIMEOUT), FlotillaException.LookupFailed.class);
        assertThat(fleet.await(client(1).read("", TIMEOUT))).isEqualTo("0");
        fleet.assertFails(
                swapped.propose("x", TIMEOUT, Routing.FORWARD), FlotillaException.Unavailable.class, Outcome.UNKNOWN);
    }

    private void assertNotApplied(CompletableFuture<?> future, Class<? extends FlotillaException> type) {
        fleet.assertFails(future, type, Outcome.NOT_APPLIED);
    }
}
