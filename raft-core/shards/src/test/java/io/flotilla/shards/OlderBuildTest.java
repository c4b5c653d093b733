package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.entities.Command;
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
import io.flotilla.shards.TwoBuilds.WithNote;
import io.flotilla.shards.TwoBuilds.WithRemovedNote;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.recording.BuildNames;
import io.flotilla.shards.recording.LeaderMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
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

    @Kind("branch")
    static final class WithPhone extends Entity<WithPhone.Phone> {
        record Phone(String city, String phone) {}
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

    @Kind("page")
    static final class Page extends Entity<Page.Text> {
        record Text(String text) {}

        record Write(String text) implements Command<Void> {}

        void on(Write write, Context<Text> page) {
            page.set(new Text(write.text));
        }
    }

    private boolean mayHang;
    private int groups = 1;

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
    void newerVoterCountsAtOnceAfterOneCrash() {
        EntityClient<Newer> cards = start(id -> Change.ROWS.build(id.equals("h1")));
        for (int i = 0; i < 2; i++) {
            cluster.crash("h1");
            assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
            cluster.start("h1");
            cluster.stage.runFor(5_000);

            assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
            assertThat(warnings()).isEmpty();
            cluster.stage.runFor(60_000);
        }
    }

    @Test
    void newerVoterThatKeepsCrashingCountsAfterAMinuteUp() {
        EntityClient<Newer> cards = start(id -> Change.ALL.build(id.equals("h1")));
        crashTwice(cards);
        long term = host("h2").leader(FIRST).term();
        for (int i = 0; i < 8; i++) {
            cluster.stage.runFor(10_000);
            assertThat(warnings()).singleElement().asString().contains("newer voter h1", "crashed twice");
            restart("h1");
            assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
        }
        assertThat(host("h2").leader(FIRST).term()).isEqualTo(term);

        cluster.stage.runFor(65_000);
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void newerVoterThatKeepsFallingSilentCountsAfterAMinute() {
        EntityClient<Newer> cards = start(id -> Change.ALL.build(id.equals("h1")));
        List<Long> terms = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            cluster.stage.partition(List.of("h1"), List.of("h2", "h3", "h4"));
            cluster.stage.runFor(3_000);
            cluster.stage.heal();
            cluster.stage.runFor(7_000);
            terms.add(host("h2").leader(FIRST).term());
        }
        assertThat(terms.subList(2, terms.size())).containsOnly(terms.getLast());
        assertThat(warnings()).singleElement().asString().contains("newer voter h1", "silent twice");

        cluster.stage.runFor(60_000);
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
    }

    @Test
    void newerVoterLeadsAgainSoonAfterOneSlowPeriod() {
        EntityClient<Newer> cards = start(id -> id.equals("h1")
                ? Entities.of(new WithCommand(), new Page()).get()
                : Entities.of(new Older()).get());
        List<Boolean> answers = new ArrayList<>();
        for (int delayMs : new int[] {200, 0, 0, 0}) {
            delayFirstServer(delayMs);
            for (int i = 0; i < 20; i++) {
                answers.add(cluster.await(cards.call("a", new Use())).newer());
                cluster.stage.runFor(500);
            }
        }

        assertThat(answers).as("it was passed over").contains(false).endsWith(true);
    }

    @Test
    void distantNewerVoterStillGetsTheIdsWithItsFields() {
        EntityClient<Newer> cards = start(id -> Change.ALL.build(id.equals("h1")));
        cluster.await(cards.call("a", new Newer.Freeze()));
        delayFirstServer(200);

        for (int i = 0; i < 40; i++) {
            assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
            cluster.stage.runFor(500);
        }
    }

    private void delayFirstServer(int delayMs) {
        for (String other : List.of("h2", "h3")) {
            cluster.stage.setDelay("h1", other, delayMs);
            cluster.stage.setDelay(other, "h1", delayMs);
        }
    }

    @Test
    void newKindCountsForMoreThanAnUndeclaredRemoval() {
        EntityClient<Newer> cards = start(id -> id.equals("h1")
                ? Entities.of(new WithCommand(), new WithoutFax(), new Page()).get()
                : Entities.of(new Older(), new Branch()).get());

        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
        assertThat(leader()).isEqualTo("h1");
    }

    @Test
    void newerVoterThatKeepsCrashingStillGetsTheIdsWithItsFields() {
        EntityClient<Newer> cards = start(id -> Change.STATE.build(id.equals("h1")));
        cluster.await(cards.call("frozen", new Newer.Freeze()));
        crashTwice(cards);
        cluster.stage.runFor(5_000);

        assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
        assertThat(cluster.await(cards.call("frozen", new Use())).newer()).isTrue();
    }

    @Test
    void newerVoterThatDiffersFromItsGroupCannotLead() {
        EntityClient<Newer> cards = start(id -> Change.ROWS.build(id.equals("h1")));
        AtomicBoolean isDue = new AtomicBoolean(true);
        cluster.around = (group, command, store, update) -> {
            if (group == FIRST && isDue.getAndSet(false)) {
                store.put(new byte[] {-1, -1}, new byte[] {1}); // the leader applies first
            }
            return update.call();
        };
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
        assertThat(cluster.await(host("h2").groups().checkConsistency(FIRST, TIMEOUT))
                        .divergent())
                .containsExactly("h1");
        cluster.stage.runFor(5_000);
        long term = host("h2").leader(FIRST).term();

        assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
        assertThat(failureOf(cards.call("a", new Newer.Freeze()))).isInstanceOf(FlotillaException.Unsupported.class);
        cluster.stage.runFor(30_000);
        assertThat(host("h2").leader(FIRST).term()).isEqualTo(term);
        assertThat(warnings()).singleElement().asString().contains("newer voter h1", "differs");
    }

    @Test
    void voterThatIsDownIsNotPolledUntilItIsHeard() {
        EntityClient<Newer> cards = start(id -> Change.ROWS.build(id.equals("h1")));
        cluster.stage.partition(List.of("h1"), List.of("h2", "h3", "h4"));
        cluster.stage.runFor(30_000);
        assertThat(cluster.await(cardsOn("h2").call("a", new Use())).newer()).isFalse();

        long askedMs = cluster.service("h2").peerBuilds.lastAskedMs("h1");
        cluster.stage.runFor(120_000);
        assertThat(cluster.service("h2").peerBuilds.lastAskedMs("h1"))
                .isPositive()
                .isEqualTo(askedMs);

        cluster.stage.heal();
        cluster.stage.runFor(15_000);
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
    }

    /** With the largest writes, the link is too thin even for a follower. With the others, only for all leaders. */
    @ParameterizedTest
    @ValueSource(ints = {500, 800, 2_000})
    void canaryOnAThinLinkFailsNoWrite(int bytes) {
        groups = 6;
        Set<String> upgraded = new TreeSet<>();
        start(id -> Entities.of(upgraded.contains(id) ? new TwoBuilds.WithRows() : new Older(), new Page())
                .get());
        EntityClient<Page> pages = EntityClient.of(Shards.of(cluster.client("web"), cluster.scheduler), Page.class);
        cluster.await(host("h1").drain(TIMEOUT));
        cluster.crash("h1");
        upgraded.add("h1");
        cluster.stage.world().network().setBandwidth(1, 2_500);

        List<CompletableFuture<Void>> writes = new ArrayList<>();
        List<Boolean> leadsAll = new ArrayList<>();
        for (int second = 0; second < 90; second++) {
            if (second == 3) {
                cluster.start("h1");
            }
            for (int i = 0; i < 200; i++) {
                String text = String.valueOf(i % 7).repeat(bytes);
                writes.add(pages.withTimeout(Duration.ofSeconds(5)).call("p" + i % 100, new Page.Write(text)));
                cluster.stage.runFor(5);
            }
            leadsAll.add(LongStream.range(FIRST, FIRST + groups)
                    .allMatch(group -> host("h2").leader(group).hostId().equals("h1")));
        }
        cluster.until(() -> writes.stream().allMatch(CompletableFuture::isDone));

        assertThat(writes.stream()
                        .filter(CompletableFuture::isCompletedExceptionally)
                        .count())
                .isZero();
        assertThat(leadsAll.subList(bytes == 2_000 ? 0 : 60, 90))
                .as("after its second attempt")
                .containsOnly(false);
        assertThat(warnings()).anyMatch(line -> line.matches(".*newer voter h1: .*(link|too slow).*"));
    }

    @Test
    void newNamesDoNotKeepAllGroupsOnACongestedCanary() {
        groups = 6;
        start(id -> Entities.of(id.equals("h1") ? new Newer() : new Older(), new Page())
                .get());
        Shards shards = Shards.of(cluster.client("web"), cluster.scheduler);
        EntityClient<Page> pages = EntityClient.of(shards, Page.class).withTimeout(Duration.ofSeconds(10));
        EntityClient<Newer> cards = EntityClient.of(shards, Newer.class);
        for (int i = 0; i < 30; i++) {
            cluster.await(cards.call("c" + i, new Newer.Freeze()));
        }
        cluster.stage.world().network().setBandwidth(1, 2_500);

        List<CompletableFuture<Void>> writes = new ArrayList<>();
        List<CompletableFuture<Answer>> uses = new ArrayList<>();
        for (int i = 0; i < 200 * 60; i++) {
            writes.add(pages.call(
                    "p" + i % 100, new Page.Write(String.valueOf(i % 7).repeat(800))));
            if (i % 100 == 0) {
                uses.add(cards.call("c" + uses.size() % 30, new Use()));
            }
            cluster.stage.runFor(5);
        }
        cluster.until(() -> Stream.concat(writes.stream(), uses.stream()).allMatch(CompletableFuture::isDone));

        assertThat(writes.stream()
                        .filter(CompletableFuture::isCompletedExceptionally)
                        .count())
                .isZero();
        assertThat(uses).allMatch(use -> use.join().newer());
    }

    @Test
    void newLeaderDoesNotWaitForANewerVoterThatLags() {
        mayHang = true;
        start(id -> Change.ALL.build(id.equals("h1")));
        cluster.await(host("h1").drain(TIMEOUT));
        cluster.around = (group, command, store, update) -> {
            if (group == FIRST) {
                cluster.stage.block("h1", 400);
            }
            return update.call();
        };
        for (int i = 0; i < 100; i++) {
            if (i == 20) {
                host("h1").undrain();
                cluster.await(host("h2").transferLeadership(FIRST, leader().equals("h2") ? "h3" : "h2", TIMEOUT));
            }
            var call = cardsOn("h2").withTimeout(Duration.ofSeconds(3)).call("a", new Use());
            assertThat(cluster.await(call).uses()).isEqualTo(i + 1);
            cluster.stage.runFor(100);
        }
    }

    @Test
    void newCommandCountsForMoreThanADroppedFieldOfAnAnswer() {
        EntityClient<Newer> cards = start(id -> Entities.of(id.equals("h1") ? new WithCommand() : new WithNote())
                .get());
        cluster.await(host("h2").transferLeadership(FIRST, "h2", TIMEOUT));

        assertThat(cluster.await(cards.call("a", new Newer.Freeze())).newer()).isTrue();
        cluster.stage.runFor(5_000);
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isTrue();
    }

    /** By its names, such a deploy is the rollback of a new field. Only the build with the field suits all callers. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void buildThatOnlyDropsAFieldOfAnAnswerYieldsUnlessItDeclaresThat(boolean isDeclared) {
        start(id -> Entities.of(id.equals("h3") ? new WithNote() : isDeclared ? new WithRemovedNote() : new Older())
                .get());
        var unused = host("h2").transferLeadership(FIRST, "h1", TIMEOUT);
        cluster.stage.runFor(5_000);

        var answer =
                cluster.await(EntityClient.of(cluster.on("h1"), WithNote.class).query("a", new WithNote.Get()));
        if (isDeclared) {
            assertThat(answer.newer()).isTrue();
            assertThat(warnings()).isEmpty();
        } else {
            assertThat(answer.note()).isEqualTo("old");
            assertThat(warnings())
                    .isNotEmpty()
                    .allMatch(line -> line.contains("Get:.note") && line.contains("@Removed"));
        }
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
        assertThat(answers).as("only one build has the new command").containsOnly(true);
        assertThat(host("h1").leader(FIRST).term()).isEqualTo(term);
    }

    @Test
    void buildsThatOnlyExchangeAStoredFieldAgreeOnOne() {
        start(id -> id.equals("h3")
                ? Entities.of(new Older(), new Branch()).get()
                : Entities.of(new WithRemovedNote(), new WithPhone()).get());
        long term = host("h1").leader(FIRST).term();
        boolean isNewer = !leader().equals("h3");
        cluster.stage.runFor(30_000);

        for (String id : VOTERS) {
            assertThat(cluster.await(cardsOn(id).query("a", new Get())).newer()).isEqualTo(isNewer);
        }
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

        assertThat(older.lackedOf(newer).get(BuildNames.Rank.ANSWERS)).contains("card answer Get:.note");
        assertThat(released.lackedOf(newer)).doesNotContainKey(BuildNames.Rank.ANSWERS);
        assertThat(newer.lackedOf(released)).isEmpty();
    }

    private EntityClient<Newer> start(Function<String, PartitionMachine> builds) {
        cluster = new ShardStage(1, groups, mayHang);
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

    /** Afterwards an older server leads. */
    private void crashTwice(EntityClient<Newer> cards) {
        restart("h1");
        cluster.stage.runFor(10_000);
        cluster.crash("h1");
        assertThat(cluster.await(cards.call("a", new Use())).newer()).isFalse();
        cluster.start("h1");
    }

    private List<String> warnings() {
        return VOTERS.stream()
                .flatMap(id -> cluster.service(id).health.warnings().stream())
                .toList();
    }

    private String leader() {
        return host("h2").leader(FIRST).hostId();
    }

    private Throwable failureOf(CompletableFuture<?> call) {
        cluster.until(call::isDone);
        return call.exceptionNow();
    }
}
