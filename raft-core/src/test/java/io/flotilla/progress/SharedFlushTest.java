package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.HostCounter;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Groups that share a database and report their durable indexes. */
@Tag("slow")
class SharedFlushTest {
    private final List<HostCounter> database = new ArrayList<>();
    private int flushes;

    private HostCounter newCounter() {
        HostCounter counter = new HostCounter(StateMachineKind.ON_DISK, 0);
        counter.shareDatabase(() -> {
            flushes++;
            database.forEach(HostCounter::flush);
        });
        database.add(counter);
        return counter;
    }

    @Test
    void oneFlushPerRoundLetsAllGroupsCompact() {
        try (Deployment hosts = new Deployment(
                Deployment.FAST, 50, EngineConfig.DEFAULT, InternalLimits.PRODUCTION, this::newCounter)) {
            hosts.load(1, 20, 10);
            hosts.stage.runFor(40_000);

            assertThat(flushes).isBetween(1, 8);
            assertThat(hosts.host(1).info().groups()).allMatch(group -> group.firstIndex() > 8);
            hosts.writes.stop();
            hosts.stage.runFor(20_000);
            assertThat(hosts.host(1).info().groups()).allMatch(group -> group.firstIndex() > group.lastIndex());
        }
    }
}
