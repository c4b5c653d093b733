package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Every request is answered by the time {@code close} returns, whichever step of the shutdown it meets. */
class CloseTest {
    private enum Moment {
        BEFORE,
        WHILE_DRAINING,
        WHILE_STATE_MACHINES_CLOSE,
        WHILE_CALLS_ARE_FAILED,
        WHILE_UNLOCKING,
        AFTER
    }

    private Runnable onUnlock = () -> {};
    private int unlocks;
    private final Fleet fleet = new Fleet(
                    StateMachineKind.IN_MEMORY,
                    (host, config) -> config.placement(true).directoryGuard(directory -> () -> {
                        unlocks++;
                        onUnlock.run();
                    }))
            .create(1, 3)
            .create(2, 1);
    private final NodeHost host = fleet.host(1);
    private final Session session = fleet.await(host.openSession(1, TIMEOUT));
    private final Map<String, CompletableFuture<?>> results = new TreeMap<>();

    @ParameterizedTest
    @EnumSource(Moment.class)
    void everyRequestCompletesOrFailsWithATypedError(Moment moment) {
        fleet.stage.hosts().values().forEach(each -> each.calls().register("never", call -> new CompletableFuture<>()));
        switch (moment) {
            case BEFORE -> callEverything();
            case WHILE_DRAINING -> after(host.propose(1, COMMAND, TIMEOUT, Routing.FORWARD), this::callEverything);
            case WHILE_STATE_MACHINES_CLOSE -> fleet.disk("h1", 1).onClose(this::callEverything);
            case WHILE_CALLS_ARE_FAILED -> after(callThatNeverReturns("h2"), this::callEverything);
            case WHILE_UNLOCKING -> onUnlock = this::callEverything;
            case AFTER -> {}
        }

        host.close();
        if (moment == Moment.AFTER) {
            callEverything();
        }

        assertThat(unlocks).isEqualTo(1);
        assertThat(fleet.disk("h1", 1).open()).isZero();
        assertThat(results).containsKey("stopReplica");
        results.forEach((name, result) -> {
            assertThat(result).as(name).isDone();
            Throwable failure = result.handle((value, cause) -> cause).join();
            if (moment != Moment.BEFORE) {
                assertThat(failure).as(name).isInstanceOf(FlotillaException.Stopped.class);
            } else if (failure != null) {
                assertThat(failure instanceof CompletionException ? failure.getCause() : failure)
                        .as(name)
                        .isInstanceOf(FlotillaException.class);
            }
        });
    }

    @Test
    void undrainDoesNotEndTheDrainOfClose() {
        var unused = host.propose(1, COMMAND, TIMEOUT, Routing.FORWARD);
        fleet.stage.setDelays(20);
        fleet.stage.hang("h2", "log");
        fleet.stage.hang("h3", "log");
        after(host.calls().call("h2", "unknown", COMMAND, TIMEOUT), host::undrain);
        long startMs = fleet.stage.nowMs();

        host.close();

        // No follower can take over, so the drain lasts until the leader has lost its quorum or the time is up.
        assertThat(fleet.stage.nowMs() - startMs).isGreaterThan(500);
    }

    @Test
    void drainThatIsCutShortByCloseFails() {
        fleet.stage.setDelays(3_000); // no transfer finishes within the drain of close
        CompletableFuture<List<Long>> drain = host.drain(TIMEOUT);

        host.close();

        assertThat(drain).isDone();
        assertThatThrownBy(drain::join).hasCauseInstanceOf(FlotillaException.Stopped.class);
    }

    @Test
    void closeFromACallbackOfTheShutdownReturns() {
        fleet.host(2).calls().register("never", call -> new CompletableFuture<>());
        List<Integer> unlocksSeen = new ArrayList<>();
        after(callThatNeverReturns("h2"), () -> {
            host.close();
            unlocksSeen.add(unlocks);
        });

        host.close();

        assertThat(unlocksSeen).containsExactly(0);
        assertThat(unlocks).isEqualTo(1);
    }

    @Test
    void stateCanBeReadAfterClose() {
        host.close();

        assertThat(host.health().live()).isFalse();
        assertThat(host.health().problemsOf(ProblemKind.HOST_CLOSED)).isNotEmpty();
        assertThat(host.groups().recorded()).hasSize(2);
        assertThatCode(() -> {
                    host.info();
                    host.info(1);
                    host.leader(1);
                    host.warnings();
                    host.localAddress();
                    host.undrain();
                })
                .doesNotThrowAnyException();
    }

    private void callEverything() {
        call("propose", () -> host.propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        call("propose without a replica", () -> host.propose(77, COMMAND, TIMEOUT, Routing.FORWARD));
        call("openSession", () -> host.openSession(1, TIMEOUT));
        call("Session.propose", () -> session.propose(COMMAND, TIMEOUT));
        call("Session.close", () -> session.close(TIMEOUT));
        call("read", () -> host.read(1, "count", TIMEOUT));
        call("withLease", () -> host.reads().withLease(1, "count", TIMEOUT));
        call("atIndex", () -> host.reads().atIndex(1, 1_000, "count", TIMEOUT));
        call("onLeader", () -> host.reads().onLeader(1, new byte[] {0, 0, 0, 8}, TIMEOUT));
        call("ready", () -> host.ready(1, TIMEOUT));
        call("snapshot", () -> host.snapshot(1, TIMEOUT));
        call("membership", () -> host.membership(1, TIMEOUT));
        call("addMember", () -> host.addMember(1, "h5", "h5:1", TIMEOUT));
        call("transferLeadership", () -> host.transferLeadership(1, "h2", TIMEOUT));
        call("drain", () -> host.drain(TIMEOUT));
        call("findLeader", () -> host.groups().findLeader(1, TIMEOUT));
        call("checkConsistency", () -> host.groups().checkConsistency(1, TIMEOUT));
        call("destroy", () -> host.groups().destroy(77, TIMEOUT));
        call("call to a peer", () -> callThatNeverReturns("h2"));
        call("call to itself", () -> callThatNeverReturns("h1"));
        call("Placement.read", () -> host.placement().read(TIMEOUT));
        call("Placement.observe", () -> host.placement().observe(TIMEOUT));
        call("resume", () -> host.groups().resume(1));
        call("deleteReplica", () -> host.groups().deleteReplica(2));
        call("stopReplica", () -> host.groups().stopReplica(2));
    }

    private CompletableFuture<byte[]> callThatNeverReturns(String hostId) {
        return host.calls().call(hostId, "never", COMMAND, TIMEOUT);
    }

    private void call(String name, Supplier<CompletableFuture<?>> request) {
        try {
            results.put(name, request.get());
        } catch (RuntimeException e) {
            results.put(name, CompletableFuture.failedFuture(e));
        }
    }

    private static void after(CompletableFuture<?> future, Runnable action) {
        var unused = future.whenComplete((value, failure) -> action.run());
    }
}
