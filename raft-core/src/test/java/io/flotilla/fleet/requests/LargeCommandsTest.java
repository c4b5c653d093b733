package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.Codec;
import io.flotilla.FlotillaException;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.codec.HostRequest.RequestPiece;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.LogFetch;
import io.flotilla.codec.Piece;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.ScriptedPeer;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberSpec;
import io.flotilla.spi.TransportException;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands, queries and results above the frame size. h1 leads, h2 and h3 follow, and h4 has no replica. */
@Tag("slow")
class LargeCommandsTest {
    private static final int LIMIT = 3 << 20;
    private static final byte[] LARGE = randomBytes(LIMIT);

    /** The setting of each host, from its next start. */
    private final Map<String, Integer> limits = new TreeMap<>();

    private final Set<String> throwing = new TreeSet<>();
    private final Fleet fleet = new Fleet(
            StateMachineKind.IN_MEMORY, (host, config) -> config.maxMessageBytes(limits.getOrDefault(host, LIMIT)));

    LargeCommandsTest() {
        fleet.machines = (host, group) -> StateMachineFactory.inMemory((g, r) -> new Echo(host));
        fleet.groupSettings = config -> config.founders() == null ? config : config.withMaxUncommittedBytes(2 << 20);
        fleet.create(1, 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void everyPathCarriesTheLargestMessageOverALongLink(int host) {
        fleet.stage.setDelays(40);
        Duration timeout = Duration.ofSeconds(25);

        assertEchoed(fleet.await(fleet.host(host).propose(1, LARGE, timeout, Routing.FORWARD)));
        assertEchoed(fleet.await(fleet.host(host).sessions().propose(1, LARGE, timeout)));
        assertEchoed(fleet.await(
                fleet.host(1).proposeInTerm(1, fleet.host(1).leader(1).term(), LARGE, timeout)));
        assertThat((byte[]) fleet.await(fleet.host(host).reads().onLeader(1, LARGE, timeout)))
                .isEqualTo(LARGE);

        assertApplied(3, 1, 2, 3);
    }

    @Test
    void typedClientOnAHostWithoutAReplicaCarriesLargeValues() {
        Codec<byte[]> bytes = Codec.of((value, out) -> out.write(value), in -> {
            byte[] value = new byte[LIMIT];
            in.readFully(value);
            return value;
        });
        var client = GroupClient.of(fleet.host(4), 1, new GroupCodec<>(bytes, bytes, bytes));

        assertThat(fleet.await(client.propose(LARGE, TIMEOUT)).result()).isEqualTo(LARGE);
        assertThat(fleet.await(client.read(LARGE, TIMEOUT))).isEqualTo(LARGE);
        assertApplied(1, 1, 2, 3);
    }

    @Test
    void messageAboveTheLimitOfEitherHostIsRefused() {
        byte[] tooLarge = new byte[LIMIT + 1];
        assertTooBig(fleet.host(2).propose(1, tooLarge, TIMEOUT, Routing.FORWARD));
        assertTooBig(fleet.host(2).sessions().propose(1, tooLarge, TIMEOUT));
        assertTooBig(fleet.host(2).reads().onLeader(1, tooLarge, TIMEOUT));

        lowerLimit(3);
        fleet.await(fleet.host(1).transferLeadership(1, 3, TIMEOUT));

        assertTooBig(fleet.host(2).propose(1, LARGE, TIMEOUT, Routing.FORWARD));
        // A prepared command may have run through another host.
        SessionCommand prepared = fleet.await(fleet.host(2).sessions().prepare(1, LARGE, TIMEOUT));
        fleet.assertFails(
                fleet.host(3).propose(prepared, TIMEOUT), FlotillaException.Unavailable.class, Outcome.UNKNOWN);
        assertThat(fleet.host(3).info(1).membership().features().supports(GroupFeatures.LARGE_COMMANDS))
                .isFalse();
    }

    @Test
    void limitThatMemoryCouldNeverAdmitIsRefused() {
        fleet.stage.configure((host, config) ->
                config.maxMessageBytes(LIMIT).engine(EngineConfig.DEFAULT.withMaxBytesInMemory(4 << 20)));
        assertThatThrownBy(() -> fleet.start(5))
                .hasMessageContainingAll("maxMessageBytes is 3145728", "maxBytesInMemory is 4194304");
    }

    @Test
    void hostWithALowerLimitAppliesSubscribesAndGetsALargeResult() {
        lowerLimit(3);
        lowerLimit(4);
        long from = fleet.await(fleet.host(1).reads().endPosition(1, TIMEOUT)).nextIndex();
        List<List<LogEntry>> subscribers = List.of(subscribe(3, from), subscribe(4, from));
        SessionCommand command = fleet.await(fleet.host(1).sessions().prepare(1, LARGE, TIMEOUT));

        long index = fleet.await(fleet.host(1).propose(command, TIMEOUT)).index();
        fleet.assertFails(
                fleet.host(2).propose(command, TIMEOUT), FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
        assertThat(fleet.await(fleet.host(3).propose(1, Fleet.COMMAND, TIMEOUT, Routing.FORWARD))
                        .data())
                .hasSize(LARGE.length);

        for (List<LogEntry> received : subscribers) {
            fleet.until(() -> received.size() >= 2);
            assertThat(received).extracting(LogEntry::command).containsExactly(LARGE, Fleet.COMMAND);
            assertThat(received.get(0).index()).isEqualTo(index);
        }
        assertThat(fleet.host(3).reads().log(1, index - 1, 64 << 20))
                .extracting(LogEntry::type)
                .containsExactly(LogEntry.Type.INTERNAL);
        assertThat(fleet.host(3).reads().log(1, index, 1).get(0).command()).isEqualTo(LARGE);
    }

    @Test
    void commandOfACrashedLeaderRunsOnceThroughItsSession() {
        Session session = fleet.await(fleet.host(2).openSession(1, TIMEOUT));
        CompletableFuture<ProposalResult> result =
                startCommittingParts(() -> session.propose(LARGE, Duration.ofMinutes(1)));
        long term = fleet.host(1).leader(1).term();

        fleet.crash(1);

        assertEchoed(fleet.await(result));
        assertThat(result.join().term()).as("the first run was abandoned").isGreaterThan(term);
        fleet.start(1);
        fleet.restart(3);
        assertApplied(1, 1, 2, 3);
    }

    @Test
    void readsAndSnapshotsInsideACommandSeeTheStateBeforeIt() {
        CompletableFuture<ProposalResult> result =
                startCommittingParts(() -> fleet.host(1).propose(1, LARGE, Duration.ofMinutes(1), Routing.FORWARD));
        long committedPart = fleet.host(1).info(1).commitIndex();

        assertThat(fleet.await(fleet.host(1).reads().atIndex(1, committedPart, "state", TIMEOUT)))
                .isEqualTo("");
        fleet.await(fleet.host(1).snapshot(1, TIMEOUT));
        assertThat(result).isNotDone();
        fleet.restart(3);

        assertEchoed(fleet.await(result));
        fleet.restart(1);
        assertApplied(1, 1, 2, 3);
    }

    @Test
    void replicaThatWasDownOrHasThrownCatchesUpWithCompressionAndAWitness() {
        fleet.await(fleet.host(1).groups().setCompression(1, Compression.LZ4, TIMEOUT));
        fleet.await(fleet.host(1).groups().setMember(1, "h4", MemberSpec.witness(""), TIMEOUT));
        fleet.crash(3);
        throwing.add("h2");
        CompletableFuture<ProposalResult> result = fleet.host(1).propose(1, LARGE, TIMEOUT, Routing.FORWARD);
        fleet.until(() -> fleet.host(2).info(1).has(ProblemKind.QUARANTINED));
        assertEchoed(fleet.await(result));

        throwing.clear();
        fleet.restart(2);
        fleet.start(3);

        assertApplied(1, 1, 2, 3);
    }

    @Test
    void faultyPiecesAffectOnlyTheirRequest() throws TransportException {
        ScriptedPeer peer = new ScriptedPeer(fleet.stage, "h5");
        long uid = uid();
        peer.send("h1", piece(1, uid, Integer.MAX_VALUE, 0));
        peer.send("h1", piece(2, uid, LIMIT, 0));
        peer.send("h1", piece(2, uid, LIMIT, 200));
        peer.send("h1", piece(3, uid, LIMIT, LIMIT - 100));
        peer.send("h1", piece(4, uid, LIMIT, 0));
        fleet.assertFails(
                fleet.host(2).propose(1, LARGE, TIMEOUT, Routing.FORWARD),
                FlotillaException.Busy.class,
                Outcome.NOT_APPLIED);

        fleet.stage.runFor(31_000);

        assertThat(peer.responses())
                .hasOnlyElementsOfType(HostResponse.Failed.class)
                .extracting(HostResponse::requestId)
                .containsExactly(1L, 2L, 3L, 4L);
        assertEchoed(fleet.await(fleet.host(2).propose(1, LARGE, TIMEOUT, Routing.FORWARD)));
        assertApplied(1, 1);
    }

    /** Runs until the leader has committed some parts of a command, but not its tail. */
    private CompletableFuture<ProposalResult> startCommittingParts(
            Supplier<CompletableFuture<ProposalResult>> propose) {
        fleet.stage.setDelays(40);
        CompletableFuture<ProposalResult> result = propose.get();
        fleet.until(() ->
                fleet.host(1).info(1).commitIndex() > fleet.host(1).info(1).appliedIndex() + 1);
        assertThat(fleet.host(1).info(1).commitIndex())
                .isLessThan(fleet.host(1).info(1).lastIndex());
        return result;
    }

    private long uid() {
        LogFetch request = new LogFetch(1, LogPosition.ofIndex(1), 0, 4096);
        return request.decodeBatch(fleet.await(fetch(request))).groupUid();
    }

    private CompletableFuture<byte[]> fetch(LogFetch request) {
        return fleet.host(4).calls().call("h1", LogFetch.SERVICE, request.encode(), TIMEOUT);
    }

    private static RequestPiece piece(long requestId, long uid, int total, int offset) {
        return new RequestPiece(
                requestId,
                1,
                uid,
                Integer.MAX_VALUE,
                RequestPiece.Content.COMMAND,
                new Piece(total, offset, new byte[100]));
    }

    private void lowerLimit(int host) {
        limits.put("h" + host, Limits.MAX_PAYLOAD_BYTES);
        fleet.restart(host);
        fleet.stage.runFor(2_000);
    }

    private void assertTooBig(CompletableFuture<?> call) {
        fleet.assertFails(call, FlotillaException.PayloadTooBig.class, Outcome.NOT_APPLIED);
        assertThatThrownBy(call::join).hasMessageContaining("maxMessageBytes");
    }

    private static void assertEchoed(ProposalResult result) {
        assertThat(Arrays.equals(result.data(), LARGE)).isTrue();
    }

    private void assertApplied(int times, int... hosts) {
        for (int host : hosts) {
            assertThat(fleet.await(fleet.host(host).read(1, "state", Duration.ofSeconds(25))))
                    .isEqualTo((Arrays.hashCode(LARGE) + " ").repeat(times));
        }
    }

    private List<LogEntry> subscribe(int host, long fromIndex) {
        List<LogEntry> received = new ArrayList<>();
        fleet.host(host)
                .reads()
                .subscribe(1, LogPosition.ofIndex(fromIndex))
                .subscribe(new Flow.Subscriber<LogEntry>() {
                    @Override
                    public void onSubscribe(Flow.Subscription subscription) {
                        subscription.request(Long.MAX_VALUE);
                    }

                    @Override
                    public void onNext(LogEntry entry) {
                        received.add(entry);
                    }

                    @Override
                    public void onError(Throwable cause) {}

                    @Override
                    public void onComplete() {}
                });
        return received;
    }

    /** The first half can be compressed. */
    private static byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        new Random(1).nextBytes(bytes);
        Arrays.fill(bytes, 0, length / 2, (byte) 1);
        return bytes;
    }

    /** Records the hash of each command. Every result is {@link #LARGE}, and so is the answer to a short byte query. */
    private final class Echo implements StateMachine {
        private final String host;
        private String hashes = "";

        Echo(String host) {
            this.host = host;
        }

        @Override
        public Result update(Command command) {
            if (throwing.contains(host)) {
                throw new IllegalStateException("update fails");
            }
            hashes += Arrays.hashCode(command.copyBytes()) + " ";
            return new Result(0, LARGE);
        }

        @Override
        public Object lookup(Object query) {
            return query instanceof byte[] bytes ? (bytes.length < LIMIT ? LARGE : bytes) : hashes;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(hashes.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            hashes = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
