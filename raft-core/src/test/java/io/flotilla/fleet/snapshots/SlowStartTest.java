package io.flotilla.fleet.snapshots;

import static io.flotilla.fleet.SoloHost.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.fleet.SoloHost;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.InMemoryDisk;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A restore that hangs in {@code startAllAsync} delays only its own group. The host has real threads. */
@Tag("slow")
class SlowStartTest {
    private static final long GROUPS = 6;

    private final Map<Long, HostCounter> counters = new TreeMap<>();
    private final InMemoryDisk disk = new InMemoryDisk();

    private SoloHost solo;

    SlowStartTest(@TempDir Path directory) {
        solo = open(directory, disk);
        for (long group = 1; group <= GROUPS; group++) {
            HostCounter counter = new HostCounter(StateMachineKind.IN_MEMORY, 0);
            counters.put(group, counter);
            solo.start(group, counter.factory());
            solo.host.propose(group, Fleet.COMMAND, TIMEOUT, Routing.FORWARD).join();
            solo.host.snapshot(group, TIMEOUT).join();
        }
        solo.close();
        solo = open(directory, disk);
    }

    private static SoloHost open(Path directory, InMemoryDisk disk) {
        return new SoloHost(EngineConfig.DEFAULT.withStuckAfterMs(500), disk.factory(), directory);
    }

    private StateMachineFactory factoryOf(long group) {
        return Objects.requireNonNull(counters.get(group)).factory();
    }

    @AfterEach
    void close() {
        solo.close();
    }

    @Test
    void laterGroupsStartWhileMoreRestoresHangThanThePoolHasThreads() {
        CountDownLatch released = new CountDownLatch(1);
        counters.forEach((group, counter) -> counter.beforeRecovery = group < GROUPS ? released::await : () -> {});

        var failures = solo.host.groups().startAllAsync(this::factoryOf);
        try {
            await().atMost(TIMEOUT)
                    .until(() -> solo.host.info().groups().stream().anyMatch(info -> info.groupId() == GROUPS));
            assertThat(solo.host
                            .propose(GROUPS, Fleet.COMMAND, TIMEOUT, Routing.FORWARD)
                            .join()
                            .value())
                    .isEqualTo(2);
            solo.awaitProblem(ProblemKind.NO_PROGRESS, 1);
            solo.awaitProblem(ProblemKind.NO_PROGRESS, 2);
            assertThat(failures).isNotDone();
        } finally {
            released.countDown();
        }

        assertThat(failures).succeedsWithin(TIMEOUT).isEqualTo(Map.of());
        assertThat(solo.host.info().groups()).hasSize((int) GROUPS);
        assertThat(solo.host.health().problemsOf(ProblemKind.NO_PROGRESS)).isEmpty();
    }

    @Test
    void startAllStaysOnTheCallingThread() {
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        counters.values().forEach(counter -> counter.beforeRecovery = () -> threads.add(Thread.currentThread()));

        assertThat(solo.host.groups().startAll(this::factoryOf)).isEmpty();

        assertThat(threads).containsExactly(Thread.currentThread());
    }
}
