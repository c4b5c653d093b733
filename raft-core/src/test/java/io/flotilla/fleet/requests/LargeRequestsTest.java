package io.flotilla.fleet.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.ClientProcess;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Large messages with silent peers, slow links and little memory. A result's value counts the commands so far. */
@Tag("slow")
class LargeRequestsTest {
    private static final int MIB = 1 << 20;
    private static final Duration LONG = Duration.ofSeconds(100);

    private int resultBytes;

    private Fleet start(int maxMessageBytes, long maxBytesInMemory) {
        EngineConfig engine = EngineConfig.forProcessors(16).withMaxBytesInMemory(maxBytesInMemory);
        Fleet fleet = new Fleet(
                StateMachineKind.IN_MEMORY,
                (host, config) -> config.maxMessageBytes(maxMessageBytes)
                        .engine(engine)
                        .clients(ClientAccess.writers(ClientAccess.ANY_CLIENT)));
        fleet.machines = (host, group) -> StateMachineFactory.inMemory((id, replica) -> new Machine());
        fleet.create(1, 3);
        return fleet;
    }

    private static void setBandwidth(Fleet fleet, int kbitPerSecond) {
        for (int host = 1; host <= 4; host++) {
            fleet.stage.world().network().setBandwidth(host, kbitPerSecond);
        }
    }

    private static void isolateLeader(Fleet fleet) {
        for (int host = 2; host <= 4; host++) {
            fleet.mute(1, host);
        }
    }

    @Test
    void partlySentCommandGoesToTheNextLeader() {
        Fleet fleet = start(8 * MIB, 64 * MIB);
        setBandwidth(fleet, 100_000);
        var call = fleet.host(2).propose(1, new byte[8 * MIB], LONG, Routing.FORWARD);
        fleet.stage.runFor(20);
        isolateLeader(fleet);

        assertThat(fleet.stage.runUntil(call::isDone, 8_000)).isTrue();
        assertThat(call.join().value()).isEqualTo(1);
    }

    @Test
    void fullySentCommandIsRepeatedOnlyInASession() {
        Fleet fleet = start(8 * MIB, 64 * MIB);
        fleet.await(fleet.host(2).sessions().propose(1, new byte[2 * MIB], LONG));
        fleet.stage.setDelays(40);
        long before = fleet.host(1).info(1).lastIndex();
        var plain = fleet.host(3).propose(1, new byte[2 * MIB], Duration.ofSeconds(15), Routing.FORWARD);
        fleet.until(() -> fleet.host(1).info(1).lastIndex() > before);
        isolateLeader(fleet);
        fleet.until(plain::isDone);
        fleet.assertFails(plain, FlotillaException.class, Outcome.UNKNOWN);

        Fleet other = start(8 * MIB, 64 * MIB);
        other.await(other.host(2).sessions().propose(1, new byte[2 * MIB], LONG));
        other.stage.setDelays(40);
        long last = other.host(1).info(1).lastIndex();
        var inSession = other.host(2).sessions().propose(1, new byte[8 * MIB], LONG);
        other.until(() -> other.host(1).info(1).lastIndex() > last);
        isolateLeader(other);
        long startMs = other.stage.nowMs();
        assertThat(other.await(inSession).value()).isEqualTo(2);
        assertThat(other.stage.nowMs() - startMs).isLessThan(8_000);
    }

    @Test
    void subscriberLeavesASilentSource() {
        Fleet fleet = start(8 * MIB, 64 * MIB);
        long from = fleet.await(fleet.host(1).reads().endPosition(1, LONG)).nextIndex();
        fleet.await(fleet.host(1).propose(1, new byte[2 * MIB], LONG, Routing.FORWARD));
        setBandwidth(fleet, 10_000);
        List<LogEntry> received = new ArrayList<>();
        fleet.host(4).reads().subscribe(1, LogPosition.ofIndex(from)).subscribe(new Flow.Subscriber<LogEntry>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(1);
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
        fleet.stage.runFor(700);
        assertThat(received).isEmpty();
        fleet.mute(1, 4);

        assertThat(fleet.stage.runUntil(() -> !received.isEmpty(), 10_000)).isTrue();
        assertThat(received.get(0).command().length).isEqualTo(2 * MIB);
    }

    @Test
    void concurrentResultsShareTheMemoryOfTheHost() {
        Fleet fleet = start(4 * MIB, 8 * MIB);
        setBandwidth(fleet, 100_000);
        resultBytes = 3 * MIB;
        var first = fleet.host(2).propose(1, Fleet.COMMAND, LONG, Routing.FORWARD);
        var second = fleet.host(2).propose(1, Fleet.COMMAND, LONG, Routing.FORWARD);
        fleet.stage.runFor(50);
        var beyondTheLimit = fleet.host(2).propose(1, Fleet.COMMAND, LONG, Routing.FORWARD);
        var ofAnotherHost = fleet.host(3).propose(1, Fleet.COMMAND, LONG, Routing.FORWARD);

        assertThat(fleet.await(first).data()).hasSize(resultBytes);
        assertThat(fleet.await(second).data()).hasSize(resultBytes);
        assertThat(fleet.await(ofAnotherHost).data()).hasSize(resultBytes);
        fleet.assertFails(beyondTheLimit, FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
    }

    @Test
    void resultNeedsNoSettingUpToHalfOfTheMemory() {
        Fleet fleet = start(Limits.MAX_PAYLOAD_BYTES, 16 * MIB);
        ClientProcess relayed = fleet.stage.startClient("h5", List.of("h2:1"), config -> {});
        relayed.network().setCut("h1", true);
        ClientProcess direct = fleet.stage.startClient("h5", List.of("h1:1"), config -> {});

        for (GroupCaller caller : List.of(fleet.host(2), fleet.host(4), direct.client(), relayed.client())) {
            resultBytes = 8 * MIB;
            assertThat(fleet.await(caller.propose(1, Fleet.COMMAND, LONG)).data())
                    .hasSize(resultBytes);

            resultBytes++;
            var tooLarge = caller.propose(1, Fleet.COMMAND, LONG);
            fleet.assertFails(tooLarge, FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
            assertThat(fleet.failure(tooLarge)).hasMessageContainingAll("8388609 bytes", "maxBytesInMemory");
        }
    }

    @Test
    void largeResultsOfAClientDisplaceNeitherEachOtherNorOtherCalls() {
        Fleet fleet = start(Limits.MAX_PAYLOAD_BYTES, 16 * MIB);
        ClientProcess process = fleet.stage.startClient("h5", List.of("h1:1"), config -> {});
        GroupCaller client = process.client();
        fleet.await(client.propose(1, Fleet.COMMAND, LONG));
        process.network().setReading(false);
        resultBytes = 5 * MIB;
        var large = List.of(client.propose(1, Fleet.COMMAND, LONG), client.propose(1, Fleet.COMMAND, LONG));
        fleet.stage.runFor(100);
        var ofPeer = List.of(
                fleet.host(2).propose(1, Fleet.COMMAND, LONG), fleet.host(2).propose(1, Fleet.COMMAND, LONG));
        ofPeer.forEach(call -> assertThat(fleet.await(call).data()).hasSize(5 * MIB));
        resultBytes = 0;
        var small = client.propose(1, Fleet.COMMAND, LONG);
        fleet.stage.runFor(100);
        assertThat(large).noneMatch(CompletableFuture::isDone);

        process.network().setReading(true);

        assertThat(fleet.await(small).value()).isEqualTo(6);
        large.forEach(call -> assertThat(fleet.await(call).data()).hasSize(5 * MIB));
    }

    @Test
    void committedPartsCountAsProgress() {
        Fleet fleet = start(4 * MIB, 8 * MIB);
        setBandwidth(fleet, 8_000);
        var large = fleet.host(1).propose(1, new byte[4 * MIB], LONG, Routing.FORWARD);
        List<CompletableFuture<?>> small = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            fleet.stage.runFor(500);
            small.add(fleet.host(1).propose(1, new byte[100_000], LONG, Routing.FORWARD));
        }

        assertThat(large).isNotDone();
        fleet.until(() -> small.stream().allMatch(CompletableFuture::isDone));
        assertThat(small).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void largestCommandWaitsForAnElection() {
        Fleet fleet = start(4 * MIB, 8 * MIB);
        fleet.await(fleet.host(1).propose(1, new byte[2 * MIB], LONG, Routing.FORWARD));
        fleet.stage.runFor(500);
        fleet.crash(1);
        fleet.crash(3);
        fleet.stage.runFor(3_000);
        var call = fleet.host(2).propose(1, new byte[4 * MIB], LONG, Routing.FORWARD);
        fleet.stage.runFor(3_000);
        fleet.start(3);

        assertThat(fleet.await(call).value()).isEqualTo(2);
    }

    @Test
    void sessionAppendsOneCopyOnASlowLink() {
        Fleet fleet = start(4 * MIB, 8 * MIB);
        setBandwidth(fleet, 4_000);
        fleet.await(fleet.host(1).sessions().propose(1, Fleet.COMMAND, LONG));
        long start = fleet.host(1).info(1).lastIndex();
        fleet.await(fleet.host(1).propose(1, new byte[4 * MIB], LONG, Routing.FORWARD));
        long middle = fleet.host(1).info(1).lastIndex();
        fleet.await(fleet.host(1).sessions().propose(1, new byte[4 * MIB], LONG));

        assertThat(fleet.host(1).info(1).lastIndex() - middle).isLessThan((middle - start) * 3 / 2);
    }

    @Test
    void largeQueryIsSentOnceOnASlowLink() {
        Fleet fleet = start(4 * MIB, 16 * MIB);
        setBandwidth(fleet, 8_000);
        long startMs = fleet.stage.nowMs();
        fleet.await(fleet.host(4).reads().onLeader(1, new byte[4 * MIB], LONG));

        // One transfer takes 4.2 s, and a discarded attempt 2 s more.
        assertThat(fleet.stage.nowMs() - startMs).isLessThan(6_000);
    }

    @Test
    void largeResultExtendsItsAttempt() {
        Fleet fleet = start(8 * MIB, 32 * MIB);
        setBandwidth(fleet, 16_000);
        resultBytes = 8 * MIB;
        var result = fleet.await(fleet.host(4).sessions().propose(1, Fleet.COMMAND, LONG));
        assertThat(result.data()).hasSize(resultBytes);

        var hurried = fleet.host(4).reads().onLeader(1, Fleet.COMMAND, Duration.ofSeconds(3));
        assertThat(fleet.stage.runUntil(hurried::isDone, 3_100)).isTrue();
        assertThat(hurried).isCompletedExceptionally();
    }

    private final class Machine implements StateMachine {
        private long count;

        @Override
        public Result update(Command command) {
            return new Result(++count, new byte[resultBytes]);
        }

        @Override
        public Object lookup(Object query) {
            return new byte[resultBytes];
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) {}

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {}
    }
}
