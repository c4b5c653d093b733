package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Codec;
import io.flotilla.GroupCaller;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.SessionCommand;
import io.flotilla.fleet.Fleet;
import java.io.DataInput;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cancelled call is neither sent nor repeated, and does not disturb the calls around it. */
@Tag("slow")
class CancellationTest {
    private static final Codec<Long> NUMBER = Codec.of((value, out) -> out.writeLong(value), DataInput::readLong);

    private final Service service = new Service((host, config) -> config.maxMessageBytes(4 << 20));
    private final Fleet fleet = service.fleet;

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h4", "client"})
    void commandsThatWaitForALeaderAreWithdrawn(String name) {
        GroupCaller caller = caller(name);
        SessionCommand prepared = openSessions(caller);
        fleet.crash(2);
        fleet.crash(3);
        fleet.stage.runFor(8_000);

        CompletableFuture<ProposalResult> before = caller.propose(1, COMMAND, LONG);
        List<CompletableFuture<?>> calls = proposeInEachForm(caller, prepared);
        CompletableFuture<ProposalResult> after = caller.propose(1, COMMAND, LONG);
        fleet.stage.runFor(3_000);
        calls.forEach(call -> assertThat(call.cancel(true)).isTrue());
        fleet.start(2);
        fleet.start(3);

        assertThat(fleet.await(before).value()).isEqualTo(3);
        assertThat(fleet.await(after).value()).isEqualTo(4);
        assertNothingFollows(caller, 4);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2", "h4", "client"})
    void commandsThatHaveNotLeftAreWithdrawn(String name) {
        GroupCaller caller = caller(name);
        SessionCommand prepared = openSessions(caller);

        proposeInEachForm(caller, prepared).forEach(call -> call.cancel(false));

        assertNothingFollows(caller, 2);
    }

    @Test
    void commandIsWithdrawnBeforeItsCallbacksRun() {
        GroupCaller caller = caller("h2");
        SessionCommand prepared = openSessions(caller);

        for (int form = 0; form < 5; form++) {
            List<CompletableFuture<?>> calls = new ArrayList<>(proposeInEachForm(caller, prepared));
            CompletableFuture<?> slow = calls.remove(form);
            var _ = slow.whenComplete((_, _) -> fleet.stage.runFor(1_000));
            calls.forEach(call -> call.cancel(false));
            assertThat(slow.cancel(false)).isTrue();
        }

        assertNothingFollows(caller, 2);
    }

    @Test
    void typedCommandThatItsCallerEndsIsWithdrawn() {
        GroupCaller caller = caller("h2");
        openSessions(caller);

        typed(caller).propose(5L, LONG).completeExceptionally(new TimeoutException());

        assertNothingFollows(caller, 2);
    }

    @Test
    void largeCommandThatWaitsForTheLinkIsWithdrawn() {
        fleet.stage.world().network().setBandwidth(2, 8_000);
        CompletableFuture<ProposalResult> first = fleet.host(2).propose(1, new byte[2 << 20], LONG, Routing.FORWARD);
        fleet.stage.runFor(100);
        CompletableFuture<ProposalResult> second = fleet.host(2).propose(1, new byte[2 << 20], LONG, Routing.FORWARD);
        fleet.stage.runFor(1);
        second.cancel(false);

        assertThat(fleet.await(first).value()).isEqualTo(1);
        assertNothingFollows(fleet.host(2), 1);
    }

    /** More than a window, so each must give its sequence number back. */
    @Test
    void cancelledCommandsDoNotFillTheSession() {
        GroupCaller caller = caller("client");
        openSessions(caller);

        for (int i = 0; i < 3_000; i++) {
            caller.propose(1, COMMAND, LONG).cancel(false);
        }

        assertNothingFollows(caller, 2);
    }

    private GroupCaller caller(String name) {
        return name.equals("client") ? service.start("h1:1").client() : fleet.host(name);
    }

    /** Applies two commands. */
    private SessionCommand openSessions(GroupCaller caller) {
        fleet.await(caller.propose(1, COMMAND, LONG));
        fleet.await(caller.sessions().propose(1, COMMAND, LONG));
        return fleet.await(caller.sessions().prepare(1, COMMAND, LONG));
    }

    private static List<CompletableFuture<?>> proposeInEachForm(GroupCaller caller, SessionCommand prepared) {
        return List.of(
                caller.propose(1, COMMAND, LONG),
                caller.propose(1, COMMAND, LONG, Routing.FORWARD),
                caller.propose(prepared, LONG),
                caller.sessions().propose(1, COMMAND, LONG),
                typed(caller).propose(5L, LONG));
    }

    private static GroupClient<Long, Long, Long> typed(GroupCaller caller) {
        return GroupClient.of(caller, 1, new GroupCodec<>(NUMBER, NUMBER, NUMBER));
    }

    private void assertNothingFollows(GroupCaller caller, long count) {
        fleet.stage.runFor(10_000);
        assertThat(fleet.await(caller.propose(1, COMMAND, LONG)).value()).isEqualTo(count + 1);
    }
}
