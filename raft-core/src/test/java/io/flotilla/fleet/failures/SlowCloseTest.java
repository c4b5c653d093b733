package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Closing a host waits for its state machines while they make progress. */
class SlowCloseTest {
    @Test
    void closeWaitsForStateMachinesThatKeepClosing() {
        Stage stage = new Stage(
                Shape.plain().with(Setting.HOSTS, 1).with(Setting.UPDATE_US, 1),
                1,
                EngineConfig.DEFAULT,
                InternalLimits.PRODUCTION);
        NodeHost host = stage.start("h1");
        AtomicInteger closed = new AtomicInteger();
        HostCounter counter = new HostCounter(StateMachineKind.IN_MEMORY, 0);
        counter.onClose(() -> {
            stage.block("h1", 700);
            closed.incrementAndGet();
        });
        for (long group = 1; group <= 120; group++) {
            host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), counter.factory());
        }
        stage.runFor(1000);

        host.close();

        assertThat(closed).hasValue(120);
        stage.world().end();
    }
}
