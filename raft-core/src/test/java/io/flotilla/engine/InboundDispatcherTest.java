package io.flotilla.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.buffer.ByteView;
import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HostResponse;
import io.flotilla.codec.Lane;
import io.flotilla.config.Limits;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.RefusedHosts;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.BadFrameException;
import io.flotilla.spi.Clock;
import io.flotilla.spi.EngineAgent;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.HandshakeRefusedException;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import io.flotilla.spi.Transport.ConnectionInfo;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.SeededRandom;
import io.flotilla.testkit.TestFrames;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The peers that a host accepts, and when it starts to process their frames (handshake of WIRE.md). */
class InboundDispatcherTest {
    private long nowNs = 1;
    private final Clock clock = () -> nowNs;
    private final Map<String, ConnectionInfo> connections = new TreeMap<>();
    private final List<EngineAgent> agents = new ArrayList<>();
    private final CapturedTransport transport = new CapturedTransport() {
        @Override
        public Map<String, ConnectionInfo> connections() {
            return connections;
        }
    };
    private final InMemoryDisk disk = new InMemoryDisk();
    private final Engine engine = engine();

    private Engine engine() {
        NodeHostConfig config = NodeHostConfig.builder(
                        "sim",
                        "h1",
                        Path.of("simulated", "h1"),
                        disk.factory(),
                        (deployment, host, address, time) -> transport)
                .clock(clock)
                .random(new SeededRandom(2))
                .agentRunner(this::add)
                .build();
        try {
            return new Engine(config, disk.open(), transport, clock, new SeededRandom(3), GroupEvents.NONE);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** Only {@link #runAll} runs agents. */
    private AgentRunner.Running add(EngineAgent agent, AgentRunner.FailureListener onFailure) {
        agents.add(agent);
        return new AgentRunner.Running() {
            @Override
            public void wake() {}

            @Override
            public boolean stop(long timeoutMs) {
                return true;
            }
        };
    }

    private void runAll() throws Exception {
        boolean any = true;
        while (any) {
            any = false;
            for (EngineAgent agent : agents) {
                any |= agent.doWork() > 0;
            }
        }
    }

    private static Handshake of(String deployment, String hostId, long store, int maxFrameBytes) {
        return new Handshake(
                Handshake.MIN_LEVEL,
                Handshake.LEVEL,
                deployment,
                hostId,
                store,
                1,
                Lane.MESSAGES,
                maxFrameBytes,
                0,
                "h1");
    }

    private static Handshake at(String address, String deployment) {
        int max = Limits.MAX_FRAME_BYTES;
        return new Handshake(
                Handshake.MIN_LEVEL,
                Handshake.LEVEL,
                deployment,
                "h2",
                5,
                1,
                Lane.MESSAGES,
                max,
                0,
                "h1",
                address,
                StorePoint.NONE,
                StorePoint.NONE,
                null,
                0);
    }

    private static Handshake calling(String hostId, String target) {
        return new Handshake(
                Handshake.MIN_LEVEL,
                Handshake.LEVEL,
                "sim",
                hostId,
                5,
                1,
                Lane.MESSAGES,
                Limits.MAX_FRAME_BYTES,
                0,
                target);
    }

    private String accept(Handshake handshake, @Nullable String called, @Nullable String certified)
            throws HandshakeRefusedException {
        byte[] bytes = HandshakeCodec.encode(handshake);
        return transport.listener().accept(new ByteView(bytes), 0, bytes.length, called, certified);
    }

    private void assertRefused(
            Handshake handshake, @Nullable String called, @Nullable String certified, Reason reason) {
        assertThatThrownBy(() -> accept(handshake, called, certified))
                .isInstanceOfSatisfying(
                        HandshakeRefusedException.class,
                        refused -> assertThat(refused.reason()).isEqualTo(reason));
    }

    @Test
    void mismatchedHandshakeIsRefused() throws HandshakeRefusedException {
        int max = Limits.MAX_FRAME_BYTES;
        assertRefused(of("other", "h2", 5, max), null, null, Reason.DEPLOYMENT);
        assertRefused(of("sim", "h2", 5, max), "h3", null, Reason.HOST);
        assertRefused(of("sim", "h2", 5, max), null, "h3", Reason.CERTIFICATE);
        assertRefused(of("sim", "h2", 5, max - 1), null, null, Reason.LIMITS);
        assertThat(accept(of("sim", "h2", 5, max), "h2", "h2")).isEqualTo("h2");
        assertRefused(of("sim", "h2", 6, max), "h2", "h2", Reason.STORE_INCARNATION);
    }

    @Test
    void peerWithALevelInCommonIsAccepted() throws HandshakeRefusedException {
        assertThat(accept(withLevels(1, 2, GroupFeatures.known()), null, null))
                .as("release 0.13")
                .isEqualTo("h2");
        assertThat(accept(withLevels(3, 4, 0), null, null))
                .as("the next release")
                .isEqualTo("h2");
        assertRefused(withLevels(4, 5, GroupFeatures.known()), null, null, Reason.VERSION);
    }

    @Test
    void peerBeforeRelease013IsRefusedWithTheRemedy() {
        Handshake old = withLevels(1, 1, GroupFeatures.known());

        assertRefused(old, "h2", null, Reason.VERSION);
        assertThatThrownBy(() -> accept(old, null, null))
                .hasMessageContainingAll(
                        "host h2 runs a release before 0.13", "stop all hosts", "one release at a time");
        assertThat(engine.network().incarnations().knownPeers()).isEmpty();
    }

    /** A recovery takes this reason of a bare host for a sign of life. */
    @Test
    void probeOfAnOlderReleaseFindsTheHostRunning() {
        assertRefused(new Handshake(1, 1, "sim", "h2", 5, 0, Lane.MESSAGES, 0, 0, "h1"), null, null, Reason.LIMITS);
    }

    /** Release 0.13 has the levels 1 and 2, and calls no peer whose features are 0. */
    @Test
    void handshakeSuitsRelease013() throws BadFrameException {
        byte[] bytes = transport.listener().handshake("h2");

        Handshake own = HandshakeCodec.decode(new ByteView(bytes), 0, bytes.length);

        assertThat(own.minVersion()).isEqualTo(2);
        assertThat(own.features() & GroupFeatures.known()).isEqualTo(GroupFeatures.known());
    }

    private static Handshake withLevels(int min, int max, long features) {
        return new Handshake(min, max, "sim", "h2", 5, 1, Lane.MESSAGES, Limits.MAX_FRAME_BYTES, features, "h1");
    }

    /** A host that has lost its disk looks for this text in the refusals of peers of any release; see WIRE.md. */
    @Test
    void refusalOfAWipedHostKeepsItsWirePrefix() throws HandshakeRefusedException {
        String released = "host h2 has store incarnation ab0, but ";
        accept(of("sim", "h2", 5, Limits.MAX_FRAME_BYTES), null, null);

        assertThatThrownBy(() -> accept(of("sim", "h2", 0xab0, Limits.MAX_FRAME_BYTES), null, null))
                .hasMessageStartingWith(released);
        assertThat(RefusedHosts.describeNewStore("h2", 0xab0)).isEqualTo(released);
        var refused = new ConnectionInfo(false, 0, 0, released);
        assertThat(RefusedHosts.refusesNewStore(refused, "h2")).isTrue();
        assertThat(RefusedHosts.refusesNewStore(refused, "h1")).isFalse();
    }

    @Test
    void refusalIsReportedUntilTheHostReturnsWithItsOriginalStore() throws HandshakeRefusedException {
        int max = Limits.MAX_FRAME_BYTES;
        accept(of("sim", "h2", 5, max), null, null);
        assertRefused(of("sim", "h2", 6, max), null, null, Reason.STORE_INCARNATION);
        accept(of("sim", "h3", 7, max), null, null);
        assertThat(engine.network().incarnations().refused().problems())
                .singleElement()
                .returns(ProblemKind.PEER_REFUSED, Problem::kind)
                .returns("h2", Problem::host);
        accept(of("sim", "h2", 5, max), null, null);
        assertThat(engine.network().incarnations().refused().problems()).isEmpty();
    }

    @Test
    void newClientAtTheLimitReplacesTheOneThatHasBeenDisconnectedLongest() throws HandshakeRefusedException {
        for (int i = 0; i < AddressBook.MAX_UNKNOWN_HOSTS; i++) {
            nowNs++;
            accept(calling("client" + i, "h1"), null, null);
            connections.put("client" + i, new ConnectionInfo(true, 0, 0, ""));
        }
        assertRefused(calling("new", "h1"), null, null, Reason.LIMITS);
        connections.put("client9", new ConnectionInfo(false, 0, 0, "refused"));
        connections.put("client10", new ConnectionInfo(false, 0, 0, "refused"));

        accept(calling("new", "h1"), null, null);

        assertThat(engine.network().addresses().unknownHosts())
                .hasSize(AddressBook.MAX_UNKNOWN_HOSTS)
                .contains("new", "client0", "client10")
                .doesNotContain("client9");
        assertThat(engine.network().links().hosts()).doesNotContain("client9");
        assertRefused(of("sim", "client9", 6, Limits.MAX_FRAME_BYTES), null, null, Reason.STORE_INCARNATION);
    }

    @Test
    void whereAHostIsCountsOnceItIsLetInAndIsRecorded() throws Exception {
        assertRefused(at("liar:1", "other"), null, null, Reason.DEPLOYMENT);
        assertThat(engine.network().addresses().addresses()).containsOnlyKeys("h1");
        accept(at("there:2", "sim"), null, null);
        assertThat(engine.network().addresses().addresses()).containsEntry("h2", "there:2");
        runAll();
        disk.crash();
        assertThat(disk.open().records()).containsKey(AddressBook.key("h2"));
        byte[] hello = transport.listener().handshake("h2");
        assertThat(HandshakeCodec.decode(new ByteView(hello), 0, hello.length).address())
                .isEqualTo("h1:1");
    }

    @Test
    void handshakeForAnotherHostOrWithTheLocalIdIsRefused() {
        assertRefused(calling("h2", "h3"), null, null, Reason.HOST);
        assertRefused(calling("h1", "h1"), null, null, Reason.HOST);
    }

    @Test
    void framesAreDroppedUntilThePeersIncarnationIsDurable() throws Exception {
        accept(of("sim", "h2", 5, Limits.MAX_FRAME_BYTES), null, null);
        byte[] frame = TestFrames.frame(FrameType.CONTROL, new byte[0]);
        transport.listener().onFrame("h2", new ByteView(frame), 0, frame.length);
        byte[] request = TestFrames.frame(FrameType.REQUEST, new byte[0]);
        transport.listener().onFrame("h2", new ByteView(request), 0, request.length);
        assertThat(engine.counters()).containsEntry("frames_dropped_inbound", 2L);
        runAll();
        assertThat(engine.network().incarnations().isPinned("h2")).isTrue();
        transport.listener().onFrame("h2", new ByteView(frame), 0, frame.length);
        assertThat(engine.counters()).containsEntry("frames_dropped_inbound", 2L);
    }

    @Test
    void framesOfANewerReleaseAreLeftAlone() {
        byte[] unknown = TestFrames.frame(99, new byte[4]);
        assertThatCode(() -> transport.listener().onFrame("h2", new ByteView(unknown), 0, unknown.length))
                .doesNotThrowAnyException();
    }

    /**
     * Ids are random, and an earlier incarnation of this host may have had more workers: neither is the responder's
     * fault.
     */
    @Test
    void responseForAnUnknownWorkerIsIgnored() throws HandshakeRefusedException {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.RESPONSE);
        writer.add(new HostResponse.TransferOk(Long.MAX_VALUE));
        FrameParts parts = new FrameParts();
        writer.finish(parts);
        ByteView frame = new ByteView(new byte[parts.totalLength()]);
        int end = 0;
        for (int i = 0; i < parts.count(); i++) {
            frame.putBytes(end, parts.array(i), parts.offset(i), parts.length(i));
            end += parts.length(i);
        }
        int length = end;
        accept(calling("h2", "h1"), null, null);
        assertThatCode(() -> transport.listener().onFrame("h2", frame, 0, length))
                .doesNotThrowAnyException();
    }
}
