package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.LONG;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClientAccess;
import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.sim.ClientProcess;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls that travel as one run keep the guarantees of single ones. Each command returns the count, and itself. */
@Tag("slow")
class RunTest {
    private static final int DENIED = -1;

    private final List<Integer> checked = new ArrayList<>();
    private final Service service = new Service((_, config) -> config.clients(this::check));
    private final Fleet fleet = service.fleet;

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2", "h4", "client", "relayed"})
    void eachCallGetsItsOwnResultInOrder(String name) {
        GroupCaller caller = caller(name);
        int[] sizes = {4, 4, 4, 500, 513, 4, 8192, 8193, 4, 70_000};

        assertSucceed(burst(caller, 3_000, i -> i < 100 ? sizes[i % sizes.length] : 4), 2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "h4", "client", "relayed"})
    void burstIsStoredUnderOneHeader(String name) {
        GroupCaller caller = caller(name);
        assertSucceed(burst(caller, 20, _ -> 4), 2);
        long before = logBytes();

        assertSucceed(burst(caller, 200, _ -> 4), 22);

        assertThat(logBytes() - before).as("9 bytes for each command, not 36").isLessThan(200 * 12);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2", "h4", "client", "relayed"})
    void cancelledCallLeavesTheRunBeforeItIsSent(String name) {
        List<CompletableFuture<ProposalResult>> calls = burst(caller(name), 5, _ -> 4);

        calls.get(0).cancel(false);
        calls.get(3).cancel(false);

        assertThat(Stream.of(1, 2, 4).map(i -> fleet.await(calls.get(i)).value()))
                .containsExactly(2L, 3L, 4L);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2", "h4", "client", "relayed"})
    void shortTimeoutEndsOnlyItsOwnCall(String name) {
        GroupCaller caller = caller(name);
        fleet.stage.setDelay("h1", "h2", 150);
        fleet.stage.setDelay("h1", "h3", 150);
        long lastIndex = fleet.host(1).info(1).lastIndex();

        CompletableFuture<ProposalResult> before = caller.propose(1, command(0, 4), LONG);
        CompletableFuture<ProposalResult> brief = caller.propose(1, command(1, 4), Duration.ofMillis(50));
        CompletableFuture<ProposalResult> after = caller.propose(1, command(2, 4), LONG);
        fleet.stage.runFor(75);

        assertThat(brief).isDone();
        fleet.assertFails(brief, FlotillaException.DeadlineExceeded.class, Outcome.UNKNOWN);
        assertThat(fleet.await(before).value()).isEqualTo(2);
        assertThat(fleet.await(after).value()).isEqualTo(4);
        assertThat(fleet.host(1).info(1).lastIndex())
                .as("nothing was sent again")
                .isEqualTo(lastIndex + 3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"client", "relayed"})
    void accessIsCheckedOnceForEachCommand(String name) {
        GroupCaller caller = caller(name);
        checked.clear();

        List<CompletableFuture<ProposalResult>> calls = Stream.of(1, DENIED, 3, 4)
                .map(number -> caller.propose(1, command(number, 4), TIMEOUT))
                .toList();

        fleet.assertFails(calls.get(1), FlotillaException.PermissionDenied.class, Outcome.NOT_APPLIED);
        assertThat(Stream.of(0, 2, 3).map(i -> fleet.await(calls.get(i)).value()))
                .containsExactly(2L, 3L, 4L);
        assertThat(checked).containsExactly(1, DENIED, 3, 4);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h2", "h4", "client", "relayed"})
    void runSurvivesItsLeaderWithoutADuplicate(String name) {
        GroupCaller caller = caller(name);
        fleet.stage.setDelay("h2", "h1", 20);
        fleet.stage.setDelay("h3", "h1", 20);
        List<CompletableFuture<ProposalResult>> calls = burst(caller, 100, _ -> 4);
        long lastIndex = fleet.host(1).info(1).lastIndex();
        fleet.until(() -> fleet.host(3).info(1).lastIndex() >= lastIndex + 100);

        fleet.crash(1);

        assertSucceed(calls, 2);
        assertThat(fleet.await(caller.propose(1, command(0, 4), TIMEOUT)).value())
                .isEqualTo(102);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1", "h2", "h4"})
    void longCommandsAreRepeatedWithoutADuplicate(String name) {
        GroupCaller caller = caller(name);
        fleet.stage.setDelay("h2", "h1", 20);
        fleet.stage.setDelay("h3", "h1", 20);
        long lastIndex = fleet.host(1).info(1).lastIndex();
        List<CompletableFuture<ProposalResult>> calls = IntStream.range(0, 20)
                .mapToObj(i -> caller.sessions().propose(1, command(i, i % 3 == 0 ? 4 : 50_000), LONG))
                .toList();
        fleet.until(() -> fleet.host(3).info(1).lastIndex() > lastIndex);

        fleet.crash(3);
        fleet.stage.setDelay("h2", "h1", 5_000);
        fleet.stage.runFor(4_000);
        fleet.stage.setDelay("h2", "h1", 0); // the held messages now arrive after newer ones

        for (int i = 0; i < calls.size(); i++) {
            assertThat(fleet.await(calls.get(i)).data()).startsWith(command(i, 4));
        }
        assertThat(fleet.await(caller.propose(1, command(0, 4), LONG)).value())
                .as("each was applied once")
                .isEqualTo(22);
    }

    @Test
    void arrayOfALongCommandBecomesABlockOnlyOnce() {
        byte[] command = command(7, EntryBlockBuilder.OWN_BLOCK_BYTES);
        byte[] entry = SessionEntry.encode(SessionEntry.COMMAND, 1, 2, command);
        byte[] array = SessionEntry.encode(SessionEntry.COMMAND, 1, 2, command, EntryBlockBuilder.HEADROOM);

        EntryBlock block = EntryBlockBuilder.tryAdopt(EntryKind.SESSION, array, 5, 3, 9);

        assertThat(EntryBlockBuilder.tryAdopt(EntryKind.SESSION, array, 6, 4, 9))
                .isNull();
        assertThat(Objects.requireNonNull(block).bytes())
                .isSameAs(array)
                .isEqualTo(EntryBlockBuilder.single(EntryKind.SESSION, entry, 5, 3, 9)
                        .bytes());
    }

    @Test
    void callersOfAFailedBatchGetOnlyTheClassOfItsException() {
        GroupCaller caller = caller("h1");
        service.throwing.add("h1");

        List<CompletableFuture<ProposalResult>> calls = IntStream.range(0, 2)
                .mapToObj(i -> caller.propose(1, command(i, 4), LONG, Routing.LOCAL_ONLY))
                .toList();

        for (CompletableFuture<ProposalResult> call : calls) {
            assertThat(fleet.failure(call))
                    .hasMessageContaining("IllegalStateException")
                    .hasMessageNotContaining("planted")
                    .hasNoCause();
        }
    }

    @Test
    void runsReleaseAllTheirMemory() {
        GroupCaller client = caller("relayed");
        List<CompletableFuture<ProposalResult>> calls = new ArrayList<>(burst(client, 300, i -> i % 7 == 0 ? 600 : 4));
        calls.addAll(burst(caller("h2"), 300, _ -> 4));
        calls.get(400).cancel(false);
        calls.add(client.propose(1, command(DENIED, 4), TIMEOUT));

        assertThat(fleet.host(2).info().underWay()).containsKey("memory_lent_bytes");
        fleet.until(() -> calls.stream().allMatch(CompletableFuture::isDone));
        fleet.stage.runFor(1_000);

        for (int host = 1; host <= 3; host++) {
            assertThat(fleet.host(host).info().underWay())
                    .doesNotContainKeys("proposal_bytes", "memory_lent_bytes", "forwarded_requests", "client_bytes");
        }
    }

    @Test
    void shortRunKeepsNoArrayOfTheSizeOfALongOne() {
        RunCommands run = RunCommands.startingWith(new byte[SessionEntry.HEADER_LENGTH + 4], 60_000);
        run.add(new byte[4]);
        List<byte[]> entries = run.entries(0, 2);

        run.trim();

        assertThat(run.bytes().length).isLessThan(100);
        assertThat(run.entries(0, 2)).containsExactlyElementsOf(entries);
    }

    private void check(ClientAccess.Request request) {
        if (request.operation() == ClientAccess.Operation.PROPOSE) {
            checked.add(request.payload().getInt(0));
            if (checked.getLast() == DENIED) {
                throw new FlotillaException.PermissionDenied("not this command");
            }
        }
    }

    /** Returns a caller whose session is open. It has applied one command. */
    private GroupCaller caller(String name) {
        GroupCaller caller;
        if (name.startsWith("h")) {
            caller = fleet.host(name);
        } else {
            ClientProcess process = service.start("h2:1");
            Stream.of("h1", "h3", "h4").forEach(host -> process.network().setCut(host, name.equals("relayed")));
            caller = process.client();
        }
        fleet.await(caller.propose(1, command(0, 4), TIMEOUT));
        return caller;
    }

    private long logBytes() {
        return fleet.host(1).info().counters().getOrDefault("log_bytes", 0L);
    }

    private static List<CompletableFuture<ProposalResult>> burst(GroupCaller caller, int count, IntUnaryOperator size) {
        return IntStream.range(0, count)
                .mapToObj(i -> caller.propose(1, command(i, size.applyAsInt(i)), LONG))
                .toList();
    }

    private static byte[] command(int number, int size) {
        return ByteBuffer.allocate(size).putInt(number).array();
    }

    private void assertSucceed(List<CompletableFuture<ProposalResult>> calls, long firstValue) {
        for (int i = 0; i < calls.size(); i++) {
            ProposalResult result = fleet.await(calls.get(i));
            assertThat(result.value()).isEqualTo(firstValue + i);
            assertThat(result.data()).startsWith(command(i, 4));
        }
    }
}
