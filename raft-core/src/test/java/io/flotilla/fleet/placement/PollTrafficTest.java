package io.flotilla.fleet.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.FrameCodec;
import io.flotilla.codec.FrameType;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.testkit.CounterMachine;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The traffic of placement's polls, which travel as responses. */
@Tag("slow")
class PollTrafficTest {
    private static final int GROUPS = 300;
    /** The reports of the two hosts that do not run the driver. */
    private static final int POLL_BYTES = 2 * GROUPS * 140;

    private long responseBytes;
    private int largestResponseBytes;

    @Test
    void hundredTransfersNeedOnlyAFewPollsInSmallPagesOnThinLinks() {
        Shape shape = Shape.plain()
                .with(Setting.HOSTS, 3)
                .with(Setting.ROUND_TRIP_US, 2_000)
                .with(Setting.SOCKET_KB, 5_120)
                .with(Setting.CPU_US, 0);
        Stage stage = new Stage(shape, 1, EngineConfig.DEFAULT, InternalLimits.PRODUCTION);
        stage.wrapTransports(this::counting);
        stage.configure((host, config) ->
                config.resolver(group -> CounterMachine.factory()).placement(true));
        Fleet fleet = Fleet.on(stage, GROUPS);
        fleet.startAll();
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String host : Fleet.HOSTS) {
            stage.host(host).placement().bootstrap(Fleet.HOSTS);
            hosts.put(host, new PlacementConfig.Host(host + ":1", "", false));
        }
        fleet.awaitReady();
        assertThat(fleet.await(fleet.host(3).drain(Fleet.TIMEOUT))).isEmpty();
        fleet.host(3).undrain();
        for (int host = 1; host <= Fleet.HOSTS.size(); host++) {
            stage.world().network().setBandwidth(host, 10_000);
        }
        responseBytes = 0;
        largestResponseBytes = 0;

        fleet.await(fleet.host(1).placement().update(PlacementConfig.of(1, GROUPS, 3, hosts), Fleet.TIMEOUT));
        fleet.poll(
                () -> fleet.ids()
                                .filter(group -> fleet.host(3).leader(group).replicaId() == 3)
                                .count()
                        == GROUPS / 3,
                30_000);

        assertThat(responseBytes).isLessThan(4L * POLL_BYTES);
        assertThat(largestResponseBytes).isBetween(16 << 10, 20 << 10);
    }

    private Transport counting(Transport inner) {
        return (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("send")
                            && arguments[1] instanceof FrameParts frame
                            && frame.array(0)[frame.offset(0) + FrameCodec.TYPE_OFFSET] == FrameType.RESPONSE.code()) {
                        responseBytes += frame.totalLength();
                        largestResponseBytes = Math.max(largestResponseBytes, frame.totalLength());
                    }
                    return method.invoke(inner, arguments);
                });
    }
}
