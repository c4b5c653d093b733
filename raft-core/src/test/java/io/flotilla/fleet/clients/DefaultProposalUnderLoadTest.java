package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupCaller;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A fault that fails no raw proposal fails no default one. */
@Tag("slow")
class DefaultProposalUnderLoadTest {
    enum Form {
        RAW,
        DEFAULT
    }

    private static final Duration SECOND = Duration.ofSeconds(1);

    private final Service service = new Service((host, config) -> config.maxMessageBytes(2 << 20));
    private final Fleet fleet = service.fleet;
    private final Stage stage = service.stage;
    private final List<CompletableFuture<ProposalResult>> writes = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({"RAW, h2", "DEFAULT, h2", "RAW, h4", "DEFAULT, h4"})
    void transferFailsNoCallOfARelayedClient(Form form, String relay) {
        GroupCaller client = relayedBy(relay);
        writeFor(client, form, TIMEOUT, 100, 1);
        var unused = fleet.host(1).transferLeadership(1, 3, TIMEOUT);
        writeFor(client, form, TIMEOUT, 500, 1);
        assertNoneFails();
    }

    @ParameterizedTest
    @EnumSource
    void frameLostBeforeATransferFailsNoOtherCall(Form form) {
        GroupCaller caller = warm(fleet.host(4));
        stage.setLoss("h4", "h1", 100);
        var unused = propose(caller, form, TIMEOUT);
        stage.runFor(50);
        stage.setLoss("h4", "h1", 0);
        fleet.await(fleet.host(1).transferLeadership(1, 3, TIMEOUT));
        writeFor(caller, form, SECOND, 2_000, 1);
        assertNoneFails();
    }

    @ParameterizedTest
    @EnumSource
    void lostUnorderedCommandFailsNoOtherCall(Form form) {
        GroupCaller caller = warm(fleet.host(4));
        stage.setLoss("h4", "h1", 100);
        var unused = caller.sessions().propose(1, COMMAND, TIMEOUT);
        stage.runFor(50);
        stage.setLoss("h4", "h1", 0);
        writeFor(caller, form, SECOND, 1_000, 4);
        assertNoneFails();
    }

    /** A refusal would cost a second round trip, and a search for the leader. */
    @ParameterizedTest
    @EnumSource
    void relayRefusesNoCommandAfterAnAppliedOne(Form form) {
        GroupCaller client = relayedBy("h2");
        stage.setDelays(20);
        fleet.await(fleet.host(1).transferLeadership(1, 3, TIMEOUT));
        stage.runFor(1_000);

        fleet.await(propose(client, form, Duration.ofMillis(150)));
    }

    @Test
    void relayedLargeCommandsKeepTheirOrderOrRunTogether() {
        GroupCaller client = relayedBy("h2");
        stage.setDelays(20);
        byte[] large = new byte[Limits.MAX_FRAME_BYTES + 1];
        for (int i = 0; i < 8; i++) {
            writes.add(client.propose(1, i % 2 == 0 ? large : COMMAND, Duration.ofSeconds(3)));
        }
        assertThat(writes.stream().map(write -> fleet.await(write).value())).isSorted();

        for (int i = 0; i < 8; i++) {
            writes.add(client.sessions().propose(1, large, Duration.ofSeconds(2)));
        }
        assertNoneFails();
    }

    private GroupCaller relayedBy(String relay) {
        ClientProcess process =
                stage.startClient("h5", List.of(relay + ":1"), config -> config.maxMessageBytes(2 << 20));
        Fleet.HOSTS.stream()
                .filter(host -> !host.equals(relay))
                .forEach(host -> process.network().setCut(host, true));
        return warm(process.client());
    }

    private GroupCaller warm(GroupCaller caller) {
        stage.setDelays(5);
        fleet.await(caller.propose(1, COMMAND, TIMEOUT));
        return caller;
    }

    private void writeFor(GroupCaller caller, Form form, Duration timeout, int ms, int callsPerMs) {
        for (int step = 0; step < ms; step++) {
            for (int call = 0; call < callsPerMs; call++) {
                writes.add(propose(caller, form, timeout));
            }
            stage.runFor(1);
        }
    }

    private static CompletableFuture<ProposalResult> propose(GroupCaller caller, Form form, Duration timeout) {
        return form == Form.RAW
                ? caller.propose(1, COMMAND, timeout, Routing.FORWARD)
                : caller.propose(1, COMMAND, timeout);
    }

    private void assertNoneFails() {
        fleet.until(() -> writes.stream().allMatch(CompletableFuture::isDone));
        List<Throwable> failures = writes.stream()
                .filter(CompletableFuture::isCompletedExceptionally)
                .map(CompletableFuture::exceptionNow)
                .toList();
        assertThat(failures.size())
                .as(() -> "failures of " + writes.size() + " calls; the first: " + failures.getFirst())
                .isZero();
    }
}
