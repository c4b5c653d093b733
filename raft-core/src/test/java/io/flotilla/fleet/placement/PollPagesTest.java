package io.flotilla.fleet.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCallRecorder;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The pages of a poll are as large as the link allows. */
@Tag("slow")
class PollPagesTest {
    /** The report of a host fills nine pages of the smallest size. */
    private static final int GROUPS = 1_000;

    private final List<Integer> pageBytes = new ArrayList<>();

    /** Host h4 knows the configuration, but polls only when the test asks it to. */
    private Fleet start(int roundTripMs) {
        Shape shape = Shape.plain()
                .with(Setting.HOSTS, 4)
                .with(Setting.ROUND_TRIP_US, 1_000L * roundTripMs)
                .with(Setting.SOCKET_KB, 5_120)
                .with(Setting.CPU_US, 0);
        Stage stage = new Stage(shape, 1, EngineConfig.DEFAULT, InternalLimits.PRODUCTION);
        stage.configure((host, config) ->
                config.resolver(group -> CounterMachine.factory()).placement(true));
        Fleet fleet = Fleet.on(stage, GROUPS);
        fleet.startAll();
        stage.wrapTransports(transport -> new HostCallRecorder(transport, call -> {
            if (call.service().equals("flotilla.placement.report")) {
                pageBytes.add(call.answer().length() / 2);
            }
        }));
        stage.start("h4");
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String host : Fleet.HOSTS) {
            stage.host(host).placement().bootstrap(Fleet.HOSTS);
            hosts.put(host, new PlacementConfig.Host(host + ":1", "", false));
        }
        stage.runFor(10_000);
        fleet.await(fleet.host(4).placement().update(PlacementConfig.of(1, GROUPS, 3, hosts), Fleet.TIMEOUT));
        return fleet;
    }

    private void poll(Fleet fleet) {
        pageBytes.clear();
        assertThat(fleet.await(fleet.host(4).placement().observe(Fleet.TIMEOUT)).groups())
                .hasSize(GROUPS + 1);
    }

    @Test
    void longFastLinkNeedsFewRoundTrips() {
        poll(start(80));
        assertThat(pageBytes).hasSizeLessThanOrEqualTo(3 * Fleet.HOSTS.size());
    }

    @Test
    void linkThatHasJustBecomeThinGetsSmallPages() {
        Fleet fleet = start(20);
        poll(fleet);
        assertThat(pageBytes).anyMatch(bytes -> bytes > 32 << 10);
        for (int host = 1; host <= 4; host++) {
            fleet.stage.world().network().setBandwidth(host, 5_000);
        }
        poll(fleet);
        assertThat(pageBytes).allMatch(bytes -> bytes < 20 << 10);
    }
}
