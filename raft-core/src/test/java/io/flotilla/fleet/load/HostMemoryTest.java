package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.StubMachine;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The guarantees of {@code maxBytesInMemory} with large commands and results. */
@Tag("slow")
class HostMemoryTest {
    private static final int MIB = 1 << 20;
    private static final int RESULT_BYTES = 100_000;

    private static Stage open(int hosts, EngineConfig engine) {
        Stage stage = new Stage(hosts, 7, engine);
        stage.configure((id, config) -> config.engine(engine));
        for (int i = 1; i <= hosts; i++) {
            stage.start("h" + i);
        }
        return stage;
    }

    private static void create(Stage stage, int firstGroup, int lastGroup, String... hosts) {
        Map<Long, String> members = new TreeMap<>();
        for (String host : hosts) {
            members.put(members.size() + 1L, host);
        }
        StateMachineFactory factory =
                StubMachine.inMemory(command -> new Result(command.index(), new byte[RESULT_BYTES]));
        for (int group = firstGroup; group <= lastGroup; group++) {
            for (Map.Entry<Long, String> member : members.entrySet()) {
                stage.host(member.getValue())
                        .startReplica(GroupConfig.founding(group, member.getKey(), members), factory);
            }
        }
        stage.runFor(4_000);
    }

    private static <T extends @Nullable Object> T await(Stage stage, CompletableFuture<T> future) {
        assertThat(stage.runUntil(future::isDone, 30_000)).isTrue();
        return future.join();
    }

    /** The simulated time of ten large writes, in milliseconds. */
    private static long timeOfWrites(Stage stage, long group) {
        long beginMs = stage.nowMs();
        for (int i = 0; i < 10; i++) {
            await(stage, stage.host("h2").propose(group, new byte[900_000], TIMEOUT, Routing.FORWARD));
        }
        return stage.nowMs() - beginMs;
    }

    @Test
    void memoryStopsGrowingWhileTheDiskIsStalled() {
        Stage stage = open(3, EngineConfig.DEFAULT.withMaxBytesInMemory(8L * MIB));
        create(stage, 1, 50, "h1", "h2", "h3");
        await(stage, stage.host("h3").drain(TIMEOUT));

        stage.hangStore("h3", true);
        for (int group = 1; group <= 50; group++) {
            await(stage, stage.host("h1").propose(group, new byte[500_000], TIMEOUT, Routing.FORWARD));
            stage.runFor(110);
        }

        assertThat(stage.host("h3").info().underWay().get("log_memory_bytes")).isBetween(8L * MIB, 10L * MIB);
    }

    @Test
    void memoryStopsGrowingWhileGroupsWakeOneByOneOnAStalledDisk() {
        Stage stage = open(3, EngineConfig.DEFAULT.withWorkers(1, 1).withMaxBytesInMemory(4L * MIB));
        create(stage, 1, 100, "h1", "h2", "h3");
        await(stage, stage.host("h3").drain(TIMEOUT));
        stage.runFor(60_000);

        stage.hangStore("h3", true);
        for (int group = 1; group <= 100; group++) {
            // Five groups fill the limit. Each of the others writes almost its share of the moment.
            int bytes = group <= 5 ? 850_000 : 1_000_000 / group;
            await(stage, stage.host("h1").propose(group, new byte[bytes], TIMEOUT, Routing.FORWARD));
        }
        stage.runFor(1_500);

        assertThat(stage.host("h3").info().underWay().get("log_memory_bytes")).isBetween(4L * MIB, 6L * MIB);
    }

    @Test
    void appendsThatArriveTogetherDoNotPassTheLimit() {
        Stage stage = open(3, EngineConfig.DEFAULT.withWorkers(1, 1).withMaxBytesInMemory(4L * MIB));
        create(stage, 1, 20, "h1", "h2", "h3");
        await(stage, stage.host("h3").drain(TIMEOUT));

        for (int group = 1; group <= 20; group++) {
            // The first eight appends stay just below the limit, and the others wait for one iteration.
            stage.hang("h3", "log", group <= 8 ? "" : "step-0");
            await(stage, stage.host("h1").propose(group, new byte[500_000], TIMEOUT, Routing.FORWARD));
            stage.runFor(5);
        }
        stage.hang("h3", "log");
        stage.runFor(1_500);

        assertThat(stage.host("h3").info().underWay().get("log_memory_bytes")).isBetween(4L * MIB, 5L * MIB);
    }

    @Test
    void groupThatCannotApplyLeavesMemoryForTheProposalsOfOthers() {
        Stage stage = open(1, EngineConfig.DEFAULT.withMaxBytesInMemory(32L * MIB));
        create(stage, 1, 2, "h1");
        NodeHost host = stage.host("h1");
        stage.hang("h1", "snapshot-0", "snapshot-1");
        var unused = host.snapshot(1, TIMEOUT); // an in-memory state machine applies nothing meanwhile
        stage.runFor(10);

        CompletableFuture<ProposalResult> last;
        do {
            last = host.propose(1, new byte[500_000], TIMEOUT, Routing.FORWARD);
            stage.runFor(10);
        } while (!last.isDone());
        stage.runFor(30_000);

        assertThat(await(stage, host.propose(2, new byte[1_000_000], TIMEOUT, Routing.FORWARD))
                        .data())
                .hasSize(RESULT_BYTES);
        assertThatThrownBy(last::join)
                .hasCauseInstanceOf(FlotillaException.Busy.class)
                .hasMessageContaining("at most half");
    }

    @Test
    void entriesOfGroupsWithoutAQuorumDoNotSlowOtherGroups() {
        Stage stage = open(3, EngineConfig.DEFAULT.withWorkers(4, 2).withMaxBytesInMemory(32L * MIB));
        create(stage, 201, 233, "h1", "h3");
        create(stage, 1, 100, "h1", "h2");
        for (String host : List.of("h1", "h3")) {
            await(stage, stage.host(host).drain(TIMEOUT));
            stage.host(host).undrain();
            stage.runFor(1_500);
        }
        long beforeMs = timeOfWrites(stage, 1);

        stage.crash("h3");
        for (int i = 0; i < 33; i++) {
            var unused = stage.host("h1").propose(201L + i, new byte[1_000_000], TIMEOUT, Routing.FORWARD);
        }
        stage.runFor(15_000);

        assertThat(stage.host("h1").info().underWay().get("log_bytes"))
                .as("uncommitted entries count against the limit, and are evicted above half of it")
                .isBetween(8L * MIB, 16L * MIB);
        for (int group = 2; group <= 5; group++) {
            assertThat(timeOfWrites(stage, group)).isLessThan(beforeMs + 100);
        }
    }

    @Test
    void everyCallerGetsItsResultOfALargeBatch() {
        Stage stage = open(1, EngineConfig.DEFAULT.withMaxBytesInMemory(4L * MIB));
        create(stage, 1, 1, "h1");
        List<CompletableFuture<ProposalResult>> calls = new ArrayList<>();

        for (int i = 0; i < 100; i++) {
            calls.add(stage.host("h1").propose(1, new byte[1], TIMEOUT, Routing.FORWARD));
        }

        calls.forEach(call -> assertThat(await(stage, call).data()).hasSize(RESULT_BYTES));
    }

    @Test
    void closedSessionsReturnTheMemoryOfTheirResults() {
        Stage stage = open(1, EngineConfig.DEFAULT.withHibernation(false).withMaxBytesInMemory(32L * MIB));
        create(stage, 1, 100, "h1");
        NodeHost host = stage.host("h1");
        for (int group = 1; group < 100; group++) {
            Session session = await(stage, host.openSession(group, TIMEOUT));
            await(stage, session.propose(new byte[1], TIMEOUT));
            await(stage, session.close(TIMEOUT));
        }

        SessionCommand command = await(stage, host.openSession(100, TIMEOUT)).prepare(new byte[1]);
        await(stage, host.propose(command, TIMEOUT));

        assertThat(await(stage, host.propose(command, TIMEOUT)).data()).hasSize(RESULT_BYTES);
    }
}
