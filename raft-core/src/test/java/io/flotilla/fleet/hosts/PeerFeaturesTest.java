package io.flotilla.fleet.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.codec.GroupIdRanges;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HostMessage.GroupList;
import io.flotilla.codec.HostMessage.PeerFeatures;
import io.flotilla.codec.HostMessage.Pinned;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.KnownVersions;
import io.flotilla.fleet.ScriptedPeer;
import io.flotilla.sim.Stage;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbFactory;
import io.flotilla.spi.TransportException;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.InMemoryDisk;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Host h4 changes its application version, and h1 learns of it from h2 and h3. */
class PeerFeaturesTest {
    private static final int OLDER = 1;

    private final Stage stage = new Stage(4, 3, EngineConfig.DEFAULT);

    @ParameterizedTest
    @CsvSource({"false, true", "true, false", "true, true", "false, false"})
    void staleReportIsIgnoredAfterARestart(boolean olderAtFirst, boolean olderAtLast) {
        runH4With("h1", olderAtFirst);
        runH4With("h2", !olderAtLast);
        runH4With("h3", olderAtLast);
        runTogether("h1", "h3");
        assertThat(restartedH1KnowsH4AsOlder()).isEqualTo(olderAtLast);
        runTogether("h1", "h2");
        assertThat(restartedH1KnowsH4AsOlder()).isEqualTo(olderAtLast);
    }

    @Test
    void handshakeReplacesAStoredReport() {
        runH4With("h2", true);
        runTogether("h1", "h2");
        assertThat(restartedH1KnowsH4AsOlder()).isTrue();
        runH4With("h1", false);
        assertThat(restartedH1KnowsH4AsOlder()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void staleReportIsIgnoredIfTheConnectionEndedAfterItsHandshake(boolean olderAtFirst) {
        runH4With("h1", olderAtFirst);
        runH4With("h2", false);
        runTogether("h1", "h2");
        setOlderBuild(true);
        NodeHost h1 = stage.start("h1");
        stage.start("h4");
        assertThat(stage.runUntil(() -> knowsH4AsOlder(h1), 3_000)).isTrue();
        stage.partition(List.of("h1"), List.of("h4"));
        stage.runFor(3_000);
        List.of("h1", "h4").forEach(stage::crash);
        assertThat(restartedH1KnowsH4AsOlder()).isTrue();
        runTogether("h1", "h2");
        assertThat(restartedH1KnowsH4AsOlder()).as("after the stale report").isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void handshakeOfAnEarlierOpeningIsIgnored(boolean older) {
        runH4With("h1", !older);
        InMemoryDisk backup = stage.disk("h4").copy();
        runH4With("h1", older);
        runH4With("h1", older);
        stage.restore("h4", backup);
        setOlderBuild(!older);
        stage.setPeerAddresses("h1", Map.of("h2", "h2:1")); // so that h4 dials first
        NodeHost h1 = stage.start("h1");
        stage.start("h4");
        stage.runFor(3_000);
        boolean beforeRestart = knowsH4AsOlder(h1);
        List.of("h1", "h4").forEach(stage::crash);
        runTogether("h1", "h2");
        boolean passedOn = knowsH4AsOlder(stage.start("h2"));
        assertThat(List.of(beforeRestart, restartedH1KnowsH4AsOlder(), passedOn))
                .containsOnly(older);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, false", "true, true", "false, false"})
    void staleReportIsIgnoredAfterAHandshakeFromAFullDisk(boolean olderAtFirst, boolean olderAtLast) {
        runH4With("h2", !olderAtLast);
        runH4With("h1", olderAtFirst);
        stage.disk("h4").setNoReserve(true);
        stage.disk("h4").setFull(true);
        setOlderBuild(olderAtLast);
        NodeHost h1 = stage.start("h1");
        stage.start("h4");
        stage.runFor(3_000);
        stage.crash("h4");
        assertThat(knowsH4AsOlder(h1)).isEqualTo(olderAtLast);
        stage.start("h2");
        stage.runFor(3_000);
        assertThat(knowsH4AsOlder(h1)).as("after the stale report").isEqualTo(olderAtLast);
        stage.crash("h1");
        assertThat(restartedH1KnowsH4AsOlder()).isEqualTo(olderAtLast);
    }

    @Test
    void reportsOfUnknownHostsAreIgnored() throws TransportException {
        stage.start("h1");
        ScriptedPeer peer = new ScriptedPeer(stage, "h2");
        List<PeerFeatures> reports = IntStream.range(0, 3_000)
                .mapToObj(i -> new PeerFeatures("x" + i, 7, 1, Handshake.groupFeatures(OLDER)))
                .toList();
        peer.send("h1", reports);
        peer.send("h1", List.of(new PeerFeatures("h4", 7, 1, Handshake.groupFeatures(OLDER))));
        stage.crash("h1");
        NodeHost h1 = stage.start("h1");
        assertThat(reports.stream()
                        .filter(report -> KnownVersions.of(h1, report.hostId()) != KnownVersions.UNKNOWN)
                        .count())
                .isZero();
        assertThat(knowsH4AsOlder(h1)).as("a configured host").isTrue();
    }

    @Test
    void reportsDoNotQueueOnAFullDisk() throws TransportException {
        AtomicInteger writes = new AtomicInteger();
        stage.wrapStores((host, factory) -> countingWrites(factory, "feature-report/h4", writes));
        stage.start("h1");
        ScriptedPeer peer = new ScriptedPeer(stage, "h2");
        stage.disk("h1").setNoReserve(true);
        stage.disk("h1").setFull(true);
        peer.send(
                "h1",
                IntStream.range(1, 3_000)
                        .mapToObj(i -> new PeerFeatures("h4", 7, i, -1))
                        .toList());
        peer.send("h1", List.of(new PeerFeatures("h4", 7, 3_000, Handshake.groupFeatures(OLDER))));
        stage.disk("h1").setFull(false);
        stage.runFor(5_000);
        stage.crash("h1");
        assertThat(writes).hasValue(2);
        assertThat(restartedH1KnowsH4AsOlder()).isTrue();
    }

    @Test
    void repeatedPinsDoNotQueueOnAStalledDisk() throws TransportException {
        AtomicInteger writes = new AtomicInteger();
        stage.wrapStores((host, factory) -> countingWrites(factory, "pinned-by/h2", writes));
        long store = stage.start("h1").info().storeIncarnation();
        ScriptedPeer peer = new ScriptedPeer(stage, "h2");
        stage.hangStore("h1", true);
        peer.send("h1", Collections.nCopies(3_000, new Pinned(store)));
        peer.send("h1", Collections.nCopies(3_000, new GroupList(store, GroupIdRanges.of(List.of()))));
        stage.hangStore("h1", false);
        stage.runFor(5_000);
        assertThat(writes).hasValue(1);
    }

    private static LogDbFactory countingWrites(LogDbFactory factory, String key, AtomicInteger writes) {
        return directory -> {
            LogDb store = factory.open(directory);
            InvocationHandler handler = (proxy, method, arguments) -> {
                if (!method.getName().equals("save")) {
                    return method.invoke(store, arguments);
                }
                WriteBatch batch = (WriteBatch) arguments[0];
                store.save(batch);
                batch.records().stream()
                        .filter(write -> write.key().equals(key))
                        .forEach(write -> writes.incrementAndGet());
                return null;
            };
            return (LogDb) Proxy.newProxyInstance(LogDb.class.getClassLoader(), new Class<?>[] {LogDb.class}, handler);
        };
    }

    private void setOlderBuild(boolean older) {
        stage.configure((id, config) -> config.applicationVersion(older && id.equals("h4") ? OLDER : OLDER + 1));
    }

    private static boolean knowsH4AsOlder(NodeHost host) {
        return KnownVersions.of(host, "h4") == OLDER;
    }

    private void runH4With(String peer, boolean older) {
        setOlderBuild(older);
        runTogether("h4", peer);
    }

    private void runTogether(String one, String other) {
        List.of(one, other).forEach(stage::start);
        stage.runFor(3_000);
        List.of(one, other).forEach(stage::crash);
    }

    private boolean restartedH1KnowsH4AsOlder() {
        boolean older = knowsH4AsOlder(stage.start("h1"));
        stage.crash("h1");
        return older;
    }
}
