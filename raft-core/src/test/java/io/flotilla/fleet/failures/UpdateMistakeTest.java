package io.flotilla.fleet.failures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.fleet.SoloHost;
import io.flotilla.fleet.StubMachine;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A mistake in {@code update} stops its replica, and never gives a wrong answer. */
class UpdateMistakeTest {
    private static final byte[] INVALID = {};

    @Test
    void commandsAfterAnEarlyReturnAreNotAcknowledged() {
        Fleet fleet = fleetOf(batch -> {
            while (batch.next()) {
                if (batch.command().length() == 0) {
                    return;
                }
            }
        });

        var invalid = fleet.host(1).propose(1, INVALID, Fleet.TIMEOUT, Routing.FORWARD);
        var unseen = fleet.host(1).propose(1, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD);

        fleet.assertFails(unseen, FlotillaException.Unavailable.class, Outcome.UNKNOWN);
        fleet.assertFails(invalid, FlotillaException.Unavailable.class, Outcome.UNKNOWN);
        assertThat(fleet.host(1).info(1).problemsOf(ProblemKind.QUARANTINED)).isNotEmpty();
        assertThat(fleet.host(1).info(1).status()).contains("update returned before the command");
    }

    @Test
    void readingEveryCommandNeedsNoFinalCallOfNext() {
        Fleet fleet = fleetOf(batch -> {
            for (int i = 0; i < batch.count(); i++) {
                batch.next();
                batch.result(7);
            }
        });
        assertThat(fleet.write(1).value()).isEqualTo(7);
    }

    @Test
    void stateMachineThatNeverReadsABatchIsExempt() {
        Fleet fleet = fleetOf(batch -> {});
        assertThat(fleet.write(1).value()).isZero();
    }

    @Test
    void skippingAWholeBatchFailsOnceAnEarlierOneWasRead() {
        AtomicBoolean skips = new AtomicBoolean();
        Fleet fleet = fleetOf(batch -> {
            while (!skips.get() && batch.next()) {
                batch.result(1);
            }
        });
        fleet.write(1);
        fleet.stage.runFor(30_000); // the replica sleeps, and drops its buffers
        skips.set(true);

        fleet.assertFails(
                fleet.host(1).propose(1, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD),
                FlotillaException.Unavailable.class,
                Outcome.UNKNOWN);
    }

    @ParameterizedTest
    @EnumSource
    void noReadReachesAStateMachineThatHasThrown(StateMachineKind kind) {
        Fleet fleet = new Fleet(kind).create(1, 3);
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            throw new OutOfMemoryError("Java heap space");
        });
        fleet.write(1);
        fleet.until(() -> fleet.host(3).info(1).replicaRole() == ReplicaRole.QUARANTINED);

        assertThatThrownBy(() -> fleet.host(3).staleRead(1, "count"))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("has failed");
    }

    @Test
    void lookupThatWaitsForAFailingUpdateIsRefused() throws Exception {
        HostCounter counter = new HostCounter(StateMachineKind.IN_MEMORY, 0);
        try (SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null).start(1, counter.factory())) {
            FutureTask<@Nullable Object> read = new FutureTask<>(() -> solo.host.staleRead(1, "count"));
            Thread reader = new Thread(read);
            counter.duringNextUpdate(() -> {
                reader.start();
                Awaitility.await().until(() -> reader.getState() == Thread.State.WAITING);
                throw new IllegalStateException("half applied");
            });

            var unused = solo.host.propose(1, Fleet.COMMAND, SoloHost.TIMEOUT, Routing.FORWARD);

            assertThat(read)
                    .failsWithin(SoloHost.TIMEOUT)
                    .withThrowableThat()
                    .withCauseInstanceOf(FlotillaException.Unavailable.class);
        }
    }

    private static Fleet fleetOf(Consumer<CommandBatch> update) {
        Fleet fleet = new Fleet(StateMachineKind.CONCURRENT);
        fleet.machines = (host, group) -> StateMachineFactory.concurrent((g, r) -> new StubMachine() {
            @Override
            public void update(CommandBatch batch) {
                update.accept(batch);
            }
        });
        return fleet.create(1, 1);
    }
}
