package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Context;
import io.flotilla.entities.Entities;
import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.entities.Kind;
import io.flotilla.entities.View;
import io.flotilla.json.Removed;
import io.flotilla.shards.TwoBuilds.Answer;
import io.flotilla.shards.TwoBuilds.Change;
import io.flotilla.shards.TwoBuilds.Get;
import io.flotilla.shards.TwoBuilds.Newer;
import io.flotilla.shards.TwoBuilds.Older;
import io.flotilla.shards.TwoBuilds.Use;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.recording.BuildNames;
import io.flotilla.shards.recording.LeaderMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three voters, of which some have an older build of their entities. */
@Tag("slow")
class OlderBuildTest extends ShardFaults {
    private static final List<String> VOTERS = List.of("h1", "h2", "h3");

    @Kind("branch")
    static final class Branch extends Entity<Branch.Contact> {
        record Contact(String city, String fax) {}
    }

    @Kind("branch")
    static final class WithoutFax extends Entity<WithoutFax.City> {
        record City(String city) {}
    }

    @Kind("branch")
    static final class WithRemovedFax extends Entity<WithRemovedFax.Declared> {
        @Removed("fax")
        record Declared(String city) {}
    }

    /** Only its command is new. */
    @Kind("card")
    static final class WithCommand extends Entity<Older.State> {
        Answer on(Use use, Context<Older.State> card) {
            return new Answer(true, 0);
        }

        Answer on(Newer.Freeze freeze, Context<Older.State> card) {
            return new Answer(true, 0);
        }

        Answer on(Get get, View<Older.State> card) {
            return new Answer(true, 0);
        }
    }

    private boolean mayHang;

    @AfterEach
    void close() {
        cluster.close();
    }

    @ParameterizedTest
    @EnumSource
    void olderBuildRunsNoCallBesideANewerVoter(Change change) {
        EntityClient<Newer> cards = start(id -> change.build(id.equals("h1")));
        assertThat(leader()).as("it yields before any call").isEqualTo("h1");
        assertThat(cluster.await(cardsOn("h3").query("a", new Get())).newer()).isTrue();

        // A restart clears the replica's refusal to lead, so some of these transfers succeed.
        long term = host("h1").leader(FIRST).term();
        for (int delayMs = 0; delayMs < 500; delayMs += 20) {
            restart("h3");
            cluster.stage.runFor(delayMs);
            var unused = host("h1").transferLeadership(FIRST, "h3", ShardRun.SHORT);
            for (int i = 0; i < 10; i++) {
                assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
                cluster.stage.runFor(5);
            }
            cluster.stage.runFor(1_000);
        }
        assertThat(host("h1").leader(FIRST).term()).isGreaterThan(term);
    }

    @Test
    void searchOnAnOlderFollowerIsAnsweredByTheLeader() {
        EntityClient<Newer> cards = start(id -> Change.ANSWER.build(!id.equals("h3")));
        cluster.await(cards.call("a", new Use()));

        byte[] query = Lists.bytes("card/{\"Get\":{}}");
        assertThat(cluster.await(cluster.on("h3").find(null, query, null, 10, TIMEOUT))
                        .matches())
                .singleElement()
                .satisfies(match -> assertThat(match.answer()).asString().contains("note"));
    }

    @Test
    void slowLinkStillLeavesQueriesToTheNewerLeader() {
        start(id -> Change.STATE.build(!id.equals("h3")));
        cluster.await(cardsOn("h1").call("a", new Newer.Freeze()));
        EntityClient<Newer> cards = cardsOn("h3");
        assertThat(cluster.await(cards.query("a", new Get())).newer()).isTrue();

        // The questions about the peers' builds time out, but the leader still confirms reads.
        cluster.stage.setDelay("h3", "h1", 1_700);
        cluster.stage.setDelay("h3", "h2", 1_700);
        cluster.stage.runFor(5_000);

        assertThat(cluster.await(cards.query("a", new Get())).newer()).isTrue();
    }

    @Test
    void olderBuildServesWhileTheOnlyNewerVoterIsDrained() {
        EntityClient<Newer> cards = start(id -> Change.ALL.build(id.equals("h1")));

        assertThat(cluster.await(host("h1").drain(TIMEOUT))).isEmpty();
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
        assertThat(failureOf(cards.call("a", new Newer.Freeze()))).isInstanceOf(FlotillaException.Unsupported.class);

        // After a drain, a restart is no crash.
        restart("h1");
        cluster.stage.runFor(5_000);
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
    }

    @Test
    void newerVoterThatKeepsCrashingCountsAfterAMinuteUp() {
        EntityClient<Newer> cards = start(id -> Change.ALL.build(id.equals("h1")));
        cluster.crash("h1");
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
        cluster.start("h1");
        long term = host("h2").leader(FIRST).term();

        for (int i = 0; i < 8; i++) {
            cluster.stage.runFor(10_000);
            restart("h1");
            assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
        }
        assertThat(host("h2").leader(FIRST).term()).isEqualTo(term);

        cluster.stage.runFor(65_000);
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
    }

    @Test
    void leaderThatHasServedGoesOnWhileTheNewerVoterLags() {
        mayHang = true;
        EntityClient<Newer> cards = start(id -> Change.ALL.build(id.equals("h1")));
        cluster.await(host("h1").drain(TIMEOUT));
        cluster.await(cards.call("a", new Use()));
        cluster.around = (group, command, store, update) -> {
            if (group == FIRST) {
                cluster.stage.block("h1", 400);
            }
            return update.call();
        };

        for (int i = 0; i < 200; i++) {
            if (i == 20) {
                host("h1").undrain();
            }
            var call = cardsOn("h2").withTimeout(Duration.ofSeconds(2)).call("a", new Use());
            assertThat(cluster.await(call)).isEqualTo(new Answer(false, i + 2));
            cluster.stage.runFor(100);
        }
    }

    @Test
    void unknownCommandStillMovesTheLeadership() {
        EntityClient<Newer> cards = start(id ->
                Entities.of(id.equals("h1") ? new WithCommand() : new Older()).get());
        cluster.await(host("h2").transferLeadership(FIRST, "h2", TIMEOUT));
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();

        assertThat(cluster.await(cards.call("a", new Newer.Freeze())).newer()).isTrue();
    }

    @Test
    void retiredCommandDoesNotHandTheLeadershipBack() {
        EntityClient<Newer> cards = start(id -> id.equals("h1")
                ? Entities.of(new Older(), new Branch()).get()
                : Entities.of(new WithCommand()).get());
        long term = host("h1").leader(FIRST).term();

        assertThat(failureOf(cards.call("a", new Newer.Freeze()))).isInstanceOf(FlotillaException.Unsupported.class);
        cluster.stage.runFor(10_000);
        assertThat(leader()).isEqualTo("h1");
        assertThat(host("h1").leader(FIRST).term()).isEqualTo(term);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void buildsThatEachLackANameAgreeOnOneAndWarn(boolean isDeclared) {
        EntityClient<Newer> cards = start(id -> id.equals("h3")
                ? Entities.of(new Older(), new Branch()).get()
                : Entities.of(new Newer(), isDeclared ? new WithRemovedFax() : new WithoutFax())
                        .get());
        long term = host("h1").leader(FIRST).term();

        List<Boolean> answers = new ArrayList<>();
        for (String id : VOTERS) {
            answers.add(cluster.await(cards.call("a", new Use())).newer());
            answers.add(cluster.await(cardsOn("h3").query("a", new Get())).newer());
            cluster.stage.runFor(10_000);
            String warnings = cluster.service(id).health.warnings().toString();
            if (isDeclared) {
                assertThat(warnings).isEqualTo("[]");
            } else {
                assertThat(warnings).contains("branch state:.fax", "card state:.frozen", "@Removed");
            }
        }
        assertThat(answers).containsOnly(isDeclared || answers.get(0));
        assertThat(host("h1").leader(FIRST).term()).isEqualTo(term);
    }

    @Test
    void answersAreNotComparedWithAServerOfRelease13() {
        BuildNames older = ((LeaderMachine) Change.ANSWER.build(false)).names();
        BuildNames newer = ((LeaderMachine) Change.ANSWER.build(true)).names();
        Wire.Writer out = new Wire.Writer(1);
        for (Set<String> names : List.of(older.stored(), older.sent(), older.removed())) {
            out.number(names.size());
            names.forEach(out::text);
        }
        Wire.Reader in = new Wire.Reader(out.toBytes());
        in.unsignedByte();
        BuildNames released = BuildNames.read(in);

        assertThat(older.firstLackedOf(newer)).hasValue("card answer Get:.note");
        assertThat(released.firstLackedOf(newer)).isEmpty();
        assertThat(newer.firstLackedOf(released)).isEmpty();
    }

    private EntityClient<Newer> start(Function<String, PartitionMachine> builds) {
        cluster = new ShardStage(1, 1, mayHang);
        cluster.machinesOf = builds;
        cluster.sink = EventSink.forEach(event -> {});
        cluster.bootstrap();
        setH4(true); // the other three hosts are the voters
        return EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Newer.class);
    }

    private EntityClient<Newer> cardsOn(String id) {
        return EntityClient.of(cluster.on(id), Newer.class);
    }

    private void restart(String id) {
        cluster.crash(id);
        cluster.start(id);
    }

    private String leader() {
        return host("h2").leader(FIRST).hostId();
    }

    private Throwable failureOf(CompletableFuture<?> call) {
        cluster.until(call::isDone);
        return call.exceptionNow();
    }
}
