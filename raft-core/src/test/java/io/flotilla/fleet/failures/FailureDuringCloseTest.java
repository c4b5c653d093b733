package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.SoloHost;
import io.flotilla.fleet.StubMachine;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.testkit.InMemoryDisk;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An update fails after {@code close} has stopped the step workers. The host has real threads. */
@Tag("slow")
class FailureDuringCloseTest {
    private final Set<Thread> earlierThreads = Thread.getAllStackTraces().keySet();
    private final InMemoryDisk disk = new InMemoryDisk();
    private final AtomicLong storedIndex = new AtomicLong();
    private final CompletableFuture<Boolean> updating = new CompletableFuture<>();
    private final StateMachineFactory factory = StateMachineFactory.onDisk((group, replica) -> new Machine());

    @Test
    void nextStartStillRefusesTheIncompleteCommand() {
        try (SoloHost first = new SoloHost(EngineConfig.DEFAULT, null, disk.factory()).start(1, factory)) {
            var unused = first.host.propose(1, Fleet.COMMAND, SoloHost.TIMEOUT, Routing.FORWARD);
            assertThat(updating).succeedsWithin(SoloHost.TIMEOUT).isEqualTo(true);
        }
        assertThat(storedIndex).hasPositiveValue();

        try (SoloHost second = new SoloHost(EngineConfig.DEFAULT, null, disk.factory())) {
            assertThat(second.host.groups().startAll(group -> factory).get(1L))
                    .hasMessageContaining("did not complete the command at index " + storedIndex);
        }
    }

    @Test
    void closeGivesUpOnAStoreThatHangsInItsLastWrite() {
        CompletableFuture<Boolean> hung = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        AtomicInteger locks = new AtomicInteger();
        SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null, disk.factory(), locks).start(1, factory);
        try {
            disk.setStall(() -> {
                if (Thread.currentThread().getName().contains("last-write")) {
                    hung.complete(true);
                    released.join();
                }
            });
            var unused = solo.host.propose(1, Fleet.COMMAND, SoloHost.TIMEOUT, Routing.FORWARD);
            assertThat(updating).succeedsWithin(SoloHost.TIMEOUT).isEqualTo(true);

            assertThat(CompletableFuture.runAsync(solo::close)).succeedsWithin(SoloHost.TIMEOUT);

            assertThat(hung).isCompleted();
            assertThat(locks)
                    .as("the directory stays locked while the write may continue")
                    .hasValue(1);
        } finally {
            released.complete(true);
        }
    }

    /** Other tests may have left threads with such names. */
    private List<Thread> ownStepWorkers() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread ->
                        !earlierThreads.contains(thread) && thread.getName().contains("-step-"))
                .toList();
    }

    private final class Machine extends StubMachine {
        @Override
        public long open(StopSignal stop) {
            return storedIndex.get();
        }

        @Override
        public void update(CommandBatch batch) {
            batch.next();
            updating.complete(!ownStepWorkers().isEmpty());
            Awaitility.await()
                    .atMost(SoloHost.TIMEOUT)
                    .until(() -> ownStepWorkers().isEmpty());
            storedIndex.set(batch.lastIndex());
            throw new IllegalStateException("a bug");
        }
    }
}
