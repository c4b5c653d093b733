package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.StubMachine;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Message;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.Stage;
import io.flotilla.sim.Violation;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineFactory;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the Raft checkers can fail on a {@link Stage}, also after an import, a repair or a wipe. */
@Tag("slow")
class StageCanaryTest {
    private static final long GROUP = 700;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
    private static final List<String> FOLLOWERS = List.of("h2", "h3");

    /** How the group came to its three voters. */
    enum Origin {
        BOOTSTRAP,
        IMPORT,
        REPAIR,
        WIPE
    }

    private final Stage stage = new Stage(3, 1, EngineConfig.DEFAULT);
    private final Path directory;
    /** Alters the writes of h2 and h3. */
    private UnaryOperator<WriteBatch> storeBug = UnaryOperator.identity();
    /** Alters the messages that any host receives. */
    private UnaryOperator<Message> networkBug = UnaryOperator.identity();

    StageCanaryTest(@TempDir Path directory) {
        this.directory = directory;
        stage.configure((hostId, config) -> config.resolver(groupId -> machines(hostId)));
        stage.wrapTransports(FaultyTransport.changes(message -> networkBug.apply(message)));
        stage.wrapStores((hostId, stores) -> FOLLOWERS.contains(hostId) ? path -> withBug(stores.open(path)) : stores);
    }

    @ParameterizedTest
    @EnumSource
    void detectsVoteThatIsNotPersisted(Origin origin) {
        prepare(origin);
        storeBug = CanaryTest::forgetVotes;
        assertViolates(Invariant.PERSIST_BEFORE_PROMISE, this::electWithoutFirstHost);
    }

    @ParameterizedTest
    @EnumSource
    void detectsTermThatIsNotPersisted(Origin origin) {
        prepare(origin);
        alterWrites(write -> CanaryTest.with(write, null, write.blocks()));
        assertViolates(Invariant.TERMS_NEVER_FALL, this::electWithoutFirstHost);
    }

    @ParameterizedTest
    @EnumSource
    void detectsSecondVoteInATerm(Origin origin) {
        prepare(origin);
        alterWrites(write -> {
            HardState state = write.hardState();
            return state == null
                    ? write
                    : CanaryTest.with(write, new HardState(state.term(), 1, state.commit()), write.blocks());
        });
        assertViolates(Invariant.ONE_VOTE, this::electWithoutFirstHost);
    }

    @ParameterizedTest
    @EnumSource
    void detectsDifferentEntriesWithTheSameIndexAndTerm(Origin origin) {
        prepare(origin);
        alterWrites(write -> CanaryTest.with(
                write,
                write.hardState(),
                write.blocks().stream()
                        .map(block -> EntryBlockBuilder.single(
                                EntryKind.COMMAND, new byte[] {9}, block.firstIndex(), block.term(), write.groupUid()))
                        .toList()));
        assertViolates(Invariant.LOG_MATCHING, this::write);
    }

    @ParameterizedTest
    @EnumSource
    void detectsLeaderThatLacksACommittedEntry(Origin origin) {
        prepare(origin);
        stage.partition(List.of("h1"), List.of("h3"));
        write();
        networkBug = this::favorThirdHost;
        assertViolates(Invariant.LEADER_COMPLETENESS, this::electWithoutFirstHost);
    }

    @ParameterizedTest
    @EnumSource
    void detectsCommitWithoutAQuorum(Origin origin) {
        prepare(origin);
        FOLLOWERS.forEach(hostId -> stage.hangStore(hostId, true));
        long index = stage.host("h1").info(GROUP).lastIndex() + 1;
        networkBug = message -> message instanceof Message.HeartbeatResponse
                        && stage.host("h1").info(GROUP).lastIndex() == index
                ? new Message.ReplicateAck(
                        GROUP, message.groupUid(), message.from(), message.to(), message.term(), index)
                : message;
        assertViolates(Invariant.COMMIT_RULE, () -> {
            var unused = stage.host("h1").propose(GROUP, new byte[1], TIMEOUT, Routing.FORWARD);
            stage.runFor(10);
            readWithLease(); // without a lease, this causes heartbeats
            stage.runFor(1_000);
        });
    }

    @ParameterizedTest
    @EnumSource
    void detectsLeaseThatOutlastsAnElection(Origin origin) {
        prepare(origin);
        await(stage.host("h1").groups().setLease(GROUP, Duration.ofMillis(900), TIMEOUT));
        stage.runFor(100);
        readWithLease();
        stage.runFor(10);
        stage.world().host(1).setClockRate(-990_000);
        electWithoutFirstHost();
        assertViolates(Invariant.LEASE, this::readWithLease);
    }

    @Test
    void waiverCoversOnlyItsInvariant() {
        stage.waive(Invariant.ONE_VOTE);
        detectsVoteThatIsNotPersisted(Origin.BOOTSTRAP);
    }

    /** Ends with voters on all hosts, led by h1. */
    private void prepare(Origin origin) {
        List.of("h1", "h2", "h3").forEach(stage::start);
        if (origin == Origin.IMPORT) {
            importGroup();
        } else {
            for (long id = 1; id <= MEMBERS.size(); id++) {
                stage.host("h" + id).startReplica(GroupConfig.founding(GROUP, id, MEMBERS), machines("h" + id));
            }
        }
        await(stage.host("h1").transferLeadership(GROUP, 1, TIMEOUT));
        write();
        if (origin == Origin.REPAIR) {
            repairGroup();
        } else if (origin == Origin.WIPE) {
            stage.crash("h3");
            stage.wipe("h3");
            rejoin("h3");
        }
        write();
    }

    private void importGroup() {
        NodeHost first = stage.host("h1");
        Path file = directory.resolve("exported");
        first.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), machines("h1"));
        await(first.propose(1, new byte[1], TIMEOUT, Routing.FORWARD));
        first.groups().exportSnapshot(1, file);
        for (long id = 1; id <= MEMBERS.size(); id++) {
            stage.host("h" + id)
                    .groups()
                    .importSnapshot(GroupConfig.founding(GROUP, id, MEMBERS), file, machines("h" + id));
        }
    }

    private void repairGroup() {
        stage.hosts().keySet().forEach(stage::crash);
        try (StoppedHost survivor = stage.stopped("h1")) {
            survivor.repair(survivor.plan(GROUP));
        }
        stage.start("h1").startReplica(GROUP, machines("h1"));
        for (String hostId : FOLLOWERS) {
            try (StoppedHost stopped = stage.stopped(hostId)) {
                stopped.discard(GROUP);
            }
            rejoin(hostId);
        }
    }

    private void rejoin(String hostId) {
        stage.start(hostId);
        stage.runFor(2_000);
        await(stage.host("h1").addMember(GROUP, hostId, "", TIMEOUT));
    }

    /** Makes the log of h3 appear long in vote requests, and the other logs short. */
    private Message favorThirdHost(Message message) {
        long lastIndex = message.from() == stage.host("h3").info(GROUP).replicaId() ? 1_000 : 1;
        if (message instanceof Message.PreVote vote) {
            return new Message.PreVote(
                    GROUP, vote.groupUid(), vote.from(), vote.to(), vote.term(), lastIndex, vote.lastTerm());
        }
        if (message instanceof Message.RequestVote vote) {
            return new Message.RequestVote(
                    GROUP, vote.groupUid(), vote.from(), vote.to(), vote.term(), lastIndex, vote.lastTerm(), false);
        }
        return message;
    }

    private void electWithoutFirstHost() {
        stage.partition(List.of("h1"), FOLLOWERS);
        stage.runFor(TIMEOUT.toMillis());
    }

    private void write() {
        await(stage.host("h1").propose(GROUP, new byte[1], TIMEOUT, Routing.FORWARD));
        stage.runFor(500);
    }

    private void readWithLease() {
        await(stage.host("h1").reads().withLease(GROUP, stage.world().nowNs(), TIMEOUT));
    }

    private void await(CompletableFuture<?> future) {
        stage.runUntil(future::isDone, TIMEOUT.toMillis());
        assertThat(future).isCompleted();
    }

    private static void assertViolates(Invariant invariant, Runnable action) {
        assertThatThrownBy(action::run).isInstanceOf(Violation.class).hasMessageStartingWith(invariant + ": ");
    }

    private void alterWrites(UnaryOperator<LogWrite> change) {
        storeBug = batch -> CanaryTest.each(batch, change);
    }

    private LogDb withBug(LogDb store) {
        return (LogDb) Proxy.newProxyInstance(
                LogDb.class.getClassLoader(),
                new Class<?>[] {LogDb.class},
                (proxy, method, arguments) -> method.getName().equals("save")
                        ? method.invoke(store, storeBug.apply((WriteBatch) arguments[0]))
                        : method.invoke(store, arguments));
    }

    /** A state machine without state. A query is the time at which its read began. */
    private StateMachineFactory machines(String hostId) {
        SimHost host = stage.world().hosts().get(SimHost.indexOf(hostId));
        return StateMachineFactory.inMemory((groupId, replicaId) -> new StubMachine() {
            @Override
            public Object lookup(Object query) {
                stage.world().facts().onLookup(host, groupId, (Long) query);
                return query;
            }
        });
    }
}
