package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LogOutline;
import io.flotilla.host.offline.OfflineRecords;
import io.flotilla.placement.Placement;
import io.flotilla.server.RecoveryPlan.Step;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecoveryPlannerTest {
    private static final String CLUSTER = "0123456789abcdef";
    private static final long REPAIRED_TERM = 1_004_000_000L;
    private static final long MAP = 1_000_000_000L;
    private static final long SHARD = MAP + 1;
    private static final long OTHER_TERM = 1_005_000_000L;

    @Test
    void groupWithASurvivingMajorityIsUntouched() {
        assertDecision(decide(log("d", 3, 9, "ade"), log("e", 3, 7, "ade")), Step.KEEP, "d");
    }

    @Test
    void emptyCopyStaysOnlyIfTheKeptHistoryHasItAsAMember() {
        assertDecision(decide(log("d", 3, 9, "ade"), log("e", 0, 0, "d")), Step.KEEP, "d");
        assertDecision(decide(log("d", 3, 9, "d"), log("e", 0, 0, "a")), Step.KEEP, "d", "e");

        List<Inspection.Voter> voters = List.of(
                new Inspection.Voter('c', "c", 0), new Inspection.Voter('d', "d", 0), new Inspection.Voter(7, "e", 0));
        List<Inspection> files = new ArrayList<>(List.of(server("e", CLUSTER, log("e", 0, 0, "a"))));
        for (String id : List.of("c", "d")) {
            List<String> members = List.of("c", "d", "e");
            files.add(server(
                    id,
                    CLUSTER,
                    new Inspection.Replica(
                            1, 3, 9, 9, members, "", id.charAt(0), 7, 0, List.of(voters), false, false, "")));
        }
        assertThat(plan(files).groups().get(0).discards())
                .as("the member on that server has another replica id")
                .containsExactly("e");
    }

    @Test
    void higherTermBeatsLongerLog() {
        assertDecision(decide(log("d", 3, 90, "abcde"), log("e", 4, 7, "abcde")), Step.REPAIR, "e", "d");
    }

    @Test
    void copyThatDiffersIsTheLastChoice() {
        Inspection.Replica log = log("d", 3, 10, "abcde");
        Inspection.Replica marked = new Inspection.Replica(
                1, 3, 10, 1, log.members(), "", 'd', 7, 0, log.quorums(), false, false, OfflineRecords.DIFFERS);

        RecoveryPlan.Group withSound = decide(marked, log("e", 3, 9, "abcde"));
        assertDecision(withSound, Step.REPAIR, "e", "d");
        assertThat(withSound.note()).contains("the newer log of d is given up: its state differs");
        RecoveryPlan.Group alone =
                plan(List.of(server("d", CLUSTER, marked))).groups().getFirst();
        assertDecision(alone, Step.REPAIR, "d");
        assertThat(alone.note()).contains("may be wrong");
    }

    @Test
    void jointConsensusNeedsBothMajorities() {
        assertDecision(decide(log("d", 3, 9, "ade", "abd"), log("e", 3, 8, "ade", "abd")), Step.REPAIR, "d", "e");
    }

    @Test
    void outdatedMembershipIsNoMajority() {
        assertDecision(decide(log("d", 3, 9, "abd"), log("e", 3, 2, "ade")), Step.REPAIR, "d", "e");
    }

    /** Both sides have repaired a log that ended at index 9, and have then added up to index 20. */
    @ParameterizedTest
    @CsvSource({
        // last command on d, on e, --keep, step, chosen
        "15, 9, , REPAIR, d",
        "9, 15, , REPAIR, e",
        "15, 9, e, REPAIR, d",
        "9, 9, , REPAIR, e",
        "15, 10, , UNDECIDED, ''",
        "15, 10, d, REPAIR, d",
        "15, 10, e, REPAIR, e"
    })
    void historyIsChosenByItsWritesAndOtherwiseByTheOperator(
            long onD, long onE, @Nullable String keep, Step step, String chosen) {
        List<Inspection> files = List.of(
                server("d", CLUSTER + "-1-" + CLUSTER, outlined(log("d", REPAIRED_TERM, 20, "d"), onD, 3, 9)),
                server("e", CLUSTER + "-1-" + "f".repeat(16), outlined(log("e", OTHER_TERM, 20, "e"), onE, 3, 9)));

        RecoveryPlan.Group group = RecoveryPlanner.plan(
                        files, Stream.ofNullable(keep).toList())
                .groups()
                .get(0);

        assertThat(List.of(group.step(), group.server())).isEqualTo(List.of(step, chosen));
        assertThat(group.histories())
                .containsExactly(
                        new RecoveryPlan.History(List.of("d"), 9, 11, onD > 9),
                        new RecoveryPlan.History(List.of("e"), 9, 11, onE > 9));
        assertThat(group.note().contains("its own writes are given up")).isEqualTo(keep != null && onD > 9 && onE > 9);
    }

    @Test
    void historiesWhoseSplitIsUnknownNeedTheOperator() {
        Inspection.Replica compacted = outlined(log("d", REPAIRED_TERM, 900, "d"), 900);
        assertDecision(decide(compacted, outlined(log("e", 3, 9, "abcde"), 9)), Step.UNDECIDED, "");
        assertDecision(decide(log("d", REPAIRED_TERM, 9, "d"), log("e", 3, 20, "abcde")), Step.UNDECIDED, "");
    }

    @Test
    void copyFromBeforeAnEarlierRepairIsDiscarded() {
        RecoveryPlan.Group group =
                decide(outlined(log("d", REPAIRED_TERM, 12, "d"), 12, 3, 9), outlined(log("e", 3, 20, "abcde"), 8));
        assertDecision(group, Step.CHOOSE, "d", "e");
    }

    @Test
    void systemGroupsFollowTheHistoryWithApplicationWrites() {
        Inspection d = splitServer("d", REPAIRED_TERM, 15);
        Inspection e = splitServer("e", OTHER_TERM, 9);
        assertThat(plan(List.of(d, e)).groups())
                .extracting(RecoveryPlan.Group::server)
                .containsOnly("d");
    }

    @Test
    void keptSideDecidesWhichGroupsExist() {
        // e's side has destroyed group 2, created 3, and created and destroyed 4. Only it has a copy of 5.
        Inspection d = side("d", List.of(1L, 2L, 5L), List.of(6L), 1, 2);
        Inspection e = side("e", List.of(1L, 3L, 5L, 6L), List.of(2L, 4L), 1, 3, 5, 6);

        RecoveryPlan plan = RecoveryPlanner.plan(List.of(d, e), List.of("d"));

        assertDecision(plan.groups().get(1), Step.REPAIR, "d");
        assertDecision(plan.groups().get(2), Step.GIVE_UP, "", "e");
        assertDecision(plan.groups().get(3), Step.REPAIR, "e");
        assertThat(plan.destroyed()).containsExactly(6L);
        assertThat(plan.withoutCopy()).isEmpty();
        KeptSide kept = new KeptSide(List.of(d, e), List.of("d"));
        assertThat(kept.tombstonesOf(e, plan, List.of(2L, 4L)))
                .isEqualTo(new ServerRecord.Tombstones(List.of(3L), List.of(2L), List.of(4L)));
        assertThat(kept.tombstonesOf(d, plan, List.of(6L)))
                .isEqualTo(new ServerRecord.Tombstones(List.of(3L), List.of(), List.of()));
        assertThat(plan(List.of(d, e)).groups())
                .as("without a choice")
                .noneMatch(group -> group.step() == Step.GIVE_UP);
    }

    @Test
    void keptSideWithoutACurrentRegistryIsRefusedIfTheOtherSideHasDestroyedItsGroup() {
        Inspection.Replica own = log("d", 3, 9, "d");
        Inspection.Replica superseded = new Inspection.Replica(
                Placement.METADATA_GROUP, 2, 5, 1, List.of("d"), "", 'd', 7, 0, own.quorums(), false, true, "");
        Inspection without = new Inspection(1, "orders", CLUSTER, CLUSTER, "d", 5, false, List.of(own), "").sealed();
        Inspection outdated = new Inspection(
                        1,
                        "orders",
                        CLUSTER,
                        CLUSTER,
                        "d",
                        5,
                        false,
                        List.of(own, superseded),
                        "",
                        "",
                        List.of(),
                        List.of(1L),
                        List.of(),
                        List.of())
                .sealed();
        Inspection e = side("e", List.of(2L), List.of(1L), 2);

        for (Inspection d : List.of(without, outdated)) {
            assertThatThrownBy(() -> RecoveryPlanner.plan(List.of(d, e), List.of("d")))
                    .isInstanceOf(FlotillaException.InvalidRequest.class)
                    .hasMessageContaining("would destroy 1 of its groups, such as 1.");
            assertThat(RecoveryPlanner.plan(List.of(d, e), List.of("e")).destroyed())
                    .containsExactly(1L);
            assertThat(RecoveryPlanner.plan(List.of(d, side("e", List.of(2L), List.of(3L), 2)), List.of("d"))
                            .destroyed())
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {MAP, SHARD})
    void lastCopyOnTheOtherSideIsNeitherUsedNorDeleted(long missing) {
        Inspection d = side("d", List.of(MAP, SHARD), List.of(), MAP + SHARD - missing);
        Inspection e = side("e", List.of(MAP, SHARD), List.of(), MAP, SHARD);

        assertThatThrownBy(() -> RecoveryPlanner.plan(List.of(d, e), List.of("d")))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("no usable copy of group " + missing)
                .matches(refusal -> String.valueOf(refusal.getMessage()).contains("discard") == (missing == SHARD));
        assertThat(RecoveryPlanner.plan(List.of(d, e), List.of("e")).withoutCopy())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, e, d", "1000000000, d, e"})
    void newerLogOfTheOtherSideContinuesAPlainGroupButNotTheShardMap(long id, String chosen, String discarded) {
        Inspection d = server("d", CLUSTER, replica(id, "d", 3, 9, "", 7, "abcde"));
        Inspection e = server("e", CLUSTER + "-1-" + CLUSTER, replica(id, "e", 4, 20, "", 7, "abcde"));

        RecoveryPlan.Group group =
                RecoveryPlanner.plan(List.of(d, e), List.of("d")).groups().get(0);

        assertDecision(group, Step.REPAIR, chosen, discarded);
        assertThat(group.note().contains("e is not on the kept side")).isEqualTo(id == MAP);
    }

    @Test
    void groupThatBothSidesHaveCreatedNeedsTheOperator() {
        Inspection d = server("d", CLUSTER, log("d", 3, 9, "d"));
        Inspection e = server("e", CLUSTER + "-1-" + CLUSTER, replica(1, "e", 3, 9, "", 8, "e"));

        assertRefused("choose one side with --keep", d, e);
        assertDecision(
                RecoveryPlanner.plan(List.of(d, e), List.of("e")).groups().get(0), Step.KEEP, "e", "d");
    }

    @Test
    void disabledCopyCanBeChosenButDoesNotCountTowardsAQuorum() {
        Inspection d = disabled(server("d", CLUSTER, log("d", 3, 9, "ade")));
        Inspection e = server("e", CLUSTER, log("e", 3, 7, "ade"));
        Inspection a = server("a", CLUSTER, log("a", 3, 8, "ade"));
        assertDecision(plan(List.of(d, e)).groups().get(0), Step.REPAIR, "d", "e");
        assertDecision(plan(List.of(a, d, e)).groups().get(0), Step.REPAIR, "d", "a", "e");
        assertDecision(
                plan(List.of(server("a", CLUSTER, log("a", 3, 9, "ade")), d, e))
                        .groups()
                        .get(0),
                Step.KEEP,
                "a",
                "d");
    }

    @Test
    void disabledCopyOfAnUnrecoverableGroupStaysStopped() {
        Inspection d = disabled(server("d", CLUSTER, marked(log("d", 3, 9, "ade"), false, "failed")));
        List<Inspection> files = List.of(d);
        ServerRecord.Recovery part = RecoveryPlanner.partOf(plan(files), d, files);
        assertThat(part.discards()).containsOnlyKeys(1L);
        assertThat(part.disabled()).containsExactly("d");
    }

    @Test
    void supersededCopyStaysStoppedIfItsGroupIsUnrecoverable() {
        Inspection d = server("d", CLUSTER, marked(log("d", 3, 9, "ade"), true, "failed"));
        RecoveryPlan plan = plan(List.of(d));
        assertThat(plan.groups().get(0).step()).isEqualTo(Step.UNRECOVERABLE);
        assertThat(RecoveryPlanner.partOf(plan, d, List.of(d)).discards()).containsOnlyKeys(1L);
    }

    @Test
    void planWarnsOfADestructionThatOnlyADiscardedRegistryKnows() {
        Inspection chosen = server("d", CLUSTER, log("d", 3, 9, "abcde"));
        List<Inspection.Replica> older = List.of(replica(Placement.METADATA_GROUP, "e", 2, 4, "", 7, "abcde"));
        Inspection other = new Inspection(
                        1,
                        "orders",
                        CLUSTER,
                        CLUSTER,
                        "e",
                        5,
                        false,
                        older,
                        "",
                        "",
                        List.of(),
                        List.of(),
                        List.of(1L, 2L),
                        List.of())
                .sealed();

        RecoveryPlan plan = plan(List.of(chosen, other));

        assertThat(plan.groups()).last().extracting(RecoveryPlan.Group::server).isEqualTo("d");
        assertThat(plan.destroyed()).containsExactly(1L);
        assertThat(plan.groups().get(0).note()).contains("all its copies are deleted");
    }

    @Test
    void copyThatCannotRunIsNeitherChosenNorCountedTowardsAQuorum() {
        Inspection.Replica unopened = with(marked(log("d", 3, 9, "ade"), false, "cannot open"), false, null);
        assertDecision(decide(unopened, log("e", 3, 8, "ade")), Step.REPAIR, "e", "d");
    }

    @Test
    void planNamesTheServersGroupsAndKeysThatNoSurvivorHas() {
        Inspection d = knowing("", List.of("d", "z"), List.of(1L, 2L, 3L), List.of(new Inspection.Contents(2, "keys")));
        RecoveryPlan plan = plan(List.of(d));
        assertThat(plan.lost()).contains("z");
        assertThat(plan.withoutCopy())
                .containsExactly(new Inspection.Contents(2, "keys"), new Inspection.Contents(3, ""));
    }

    @Test
    void planHasAHigherGenerationThanAnySurvivorHasSeen() {
        Inspection d = knowing(CLUSTER + "-4-" + CLUSTER, List.of(), List.of(), List.of());
        assertThat(plan(List.of(d)).cluster()).startsWith(CLUSTER + "-5-");
    }

    @Test
    void fileThatWasSavedThroughATerminalIsRead(@TempDir Path root) throws IOException {
        Inspection d = knowing("", List.of("d"), List.of(1L), List.of());
        String text = "NOTE: Picked up JDK_JAVA_OPTIONS: -Dx={y}\nServer d of orders: directory /data\n"
                + new String(Json.encodeForFile(d), StandardCharsets.UTF_8) + "Connection to d closed.\n";
        assertThat(Inspection.read(Files.writeString(root.resolve("d.json"), text.replace("\n", "\r\n"))))
                .isEqualTo(d);
        assertThatThrownBy(() -> Inspection.read(Files.writeString(root.resolve("two.json"), text + text)))
                .hasMessageContaining("write it again");
    }

    @Test
    void damagedCopyNeitherVotesNorWins() {
        Inspection.Replica damaged = replica(1, "e", 3, 20, "bad checksum", 7, "ade");
        RecoveryPlan.Group group = decide(log("d", 3, 9, "ade"), damaged);
        assertDecision(group, Step.REPAIR, "d", "e");
        assertThat(group.note()).contains("the newer log of e is given up: bad checksum");
        assertDecision(decide(replica(1, "d", 3, 9, "bad checksum", 7, "ade"), damaged), Step.UNRECOVERABLE, "");
    }

    @Test
    void supersededCopyReplacesAChosenOneThatHasFailed() {
        List<Inspection> withLearner = List.of(
                server("a", CLUSTER, outlined(log("a", REPAIRED_TERM, 9, "d"), 8, 3, 8)),
                server("d", CLUSTER, marked(log("d", REPAIRED_TERM, 9, "d"), false, "failed")),
                server("e", CLUSTER, outlined(marked(log("e", 3, 8, "abcde"), true, ""), 8)));
        assertDecision(plan(withLearner).groups().get(0), Step.REPAIR, "a", "d", "e");
        assertDecision(
                decide(
                        marked(log("d", REPAIRED_TERM, 9, "d"), false, "failed"),
                        marked(log("e", 3, 8, "abcde"), true, "")),
                Step.REPAIR,
                "e",
                "d");
        assertDecision(
                decide(marked(log("d", 3, 9, "ade"), false, "failed"), marked(log("e", 3, 8, "ade"), false, "failed")),
                Step.KEEP,
                "d");
    }

    @Test
    void majorityThatHasMissedARecoveryIsRepaired() {
        Inspection recovered = server("e", CLUSTER + "-1-" + CLUSTER, replica(2, "e", 3, 9, "", 7, "e"));
        List<RecoveryPlan.Group> groups = plan(List.of(server("d", CLUSTER, log("d", 3, 9, "d")), recovered))
                .groups();
        assertThat(groups.get(0).note()).contains("d has missed a recovery");
        assertThat(groups).extracting(RecoveryPlan.Group::step).startsWith(Step.REPAIR, Step.KEEP);

        Inspection stale = server("d", CLUSTER, log("d", 3, 9, "d"));
        Inspection unstarted = new Inspection(
                        1, "orders", CLUSTER + "-2-" + CLUSTER, CLUSTER, "d", 5, false, stale.replicas(), "")
                .sealed();
        assertThat(plan(List.of(unstarted, recovered)).groups()).isEqualTo(groups);
    }

    @Test
    void emptyCopyOfAnotherHistoryDoesNotHideAMissedRecovery() {
        Inspection invited = server("e", CLUSTER + "-1-" + CLUSTER, log("e", 0, 0, "a"));
        RecoveryPlan plan = plan(List.of(server("d", CLUSTER, log("d", 3, 9, "d")), invited));
        assertDecision(plan.groups().get(0), Step.REPAIR, "d", "e");
    }

    @Test
    void idDependsOnTheSetOfFiles() {
        Inspection d = server("d", CLUSTER, log("d", 3, 9, "abcde"));
        Inspection e = server("e", CLUSTER, log("e", 3, 9, "abcde"));
        RecoveryPlan plan = plan(List.of(d, e));
        assertThat(plan(List.of(e, d))).isEqualTo(plan);
        assertThat(plan.lost()).containsExactly("a", "b", "c");
        assertThat(plan(List.of(d)).cluster()).isNotEqualTo(plan.cluster());
        assertThat(plan(List.of(d, server("e", plan.cluster(), log("e", 3, 9, "abcde"))))
                        .cluster())
                .startsWith(CLUSTER + "-2-");
    }

    @Test
    void filesThatDoNotFitAreRefused() {
        Inspection d = server("d", CLUSTER, log("d", 3, 9, "ade"));
        assertRefused("described twice", d, d);
        assertRefused("files of one cluster", d, server("e", "f".repeat(16), log("e", 3, 9, "ade")));
        assertRefused("has no cluster id", d, server("e", "", log("e", 3, 9, "ade")));
        assertRefused("2 conflicting groups", d, server("e", CLUSTER, replica(1, "e", 3, 9, "", 8, "ade")));
        assertThatThrownBy(() -> RecoveryPlanner.plan(List.of(d), List.of("e")))
                .hasMessageContaining("history of server e cannot be kept");
        assertRefused(
                "restore a backup",
                new Inspection(1, "orders", CLUSTER, CLUSTER, "d", 5, false, List.of(), "").sealed());
    }

    @Test
    void truncatedOrEditedFileIsRefused(@TempDir Path root) throws IOException {
        Inspection d = server("d", CLUSTER, log("d", 3, 9, "ade"));
        String text = new String(Json.encode(d), StandardCharsets.UTF_8);
        Path file = root.resolve("d.json");
        assertThat(Inspection.read(Files.writeString(file, text, StandardCharsets.UTF_16)))
                .isEqualTo(d);
        List<String> bad =
                new ArrayList<>(List.of(text + text, "{}", "[]", text.replace("\"lastIndex\":9", "\"lastIndex\":8")));
        for (int length = 0; length < text.length(); length += 7) {
            bad.add(text.substring(0, length));
        }
        for (String each : bad) {
            Files.writeString(file, each);
            assertThatThrownBy(() -> Inspection.read(file))
                    .isInstanceOf(FlotillaException.InvalidRequest.class)
                    .hasMessageContaining("write it again");
        }
    }

    private static RecoveryPlan plan(List<Inspection> files) {
        return RecoveryPlanner.plan(files, List.of());
    }

    private static Inspection disabled(Inspection server) {
        return new Inspection(1, "orders", CLUSTER, CLUSTER, server.server(), 5, true, server.replicas(), "").sealed();
    }

    private static Inspection knowing(
            String laterCluster, List<String> servers, List<Long> groups, List<Inspection.Contents> contents) {
        List<Inspection.Replica> replicas =
                server("d", CLUSTER, log("d", 3, 9, "ade")).replicas();
        return new Inspection(
                        1,
                        "orders",
                        CLUSTER,
                        CLUSTER,
                        "d",
                        5,
                        false,
                        replicas,
                        "",
                        laterCluster,
                        servers,
                        groups,
                        List.of(),
                        contents)
                .sealed();
    }

    /** A server that was recovered alone, with its registry and the groups of which it has copies. */
    private static Inspection side(String id, List<Long> groups, List<Long> destroyed, long... copies) {
        List<Inspection.Replica> all = LongStream.concat(
                        LongStream.of(copies), LongStream.of(ClusterServer.SERVER_GROUP, Placement.METADATA_GROUP))
                .mapToObj(group -> replica(group, id, 3, 9, "", 7, "abcde"))
                .toList();
        String cluster = CLUSTER + "-1-" + id.repeat(16);
        return new Inspection(
                        1, "orders", cluster, cluster, id, 5, false, all, "", "", List.of(), groups, destroyed,
                        List.of())
                .sealed();
    }

    /** A server that has repaired all groups at index 9, and has commands of its own in the reserved ones. */
    private static Inspection splitServer(String id, long term, long lastCommand) {
        List<Inspection.Replica> all = List.of(
                outlined(log(id, term, 20, id), lastCommand, 3, 9),
                outlined(replica(ClusterServer.SERVER_GROUP, id, term, 20, "", 7, id), 20, 3, 9),
                outlined(replica(Placement.METADATA_GROUP, id, term, 20, "", 7, id), 20, 3, 9));
        String cluster = CLUSTER + "-1-" + id.repeat(16);
        return new Inspection(1, "orders", cluster, cluster, id, 5, false, all, "").sealed();
    }

    /** @param earlier pairs of a term and its last index, before the last term of the log */
    private static Inspection.Replica outlined(Inspection.Replica log, long lastCommand, long... earlier) {
        List<LogOutline.TermEnd> terms = new ArrayList<>();
        for (int i = 0; i < earlier.length; i += 2) {
            terms.add(new LogOutline.TermEnd(earlier[i], earlier[i + 1]));
        }
        terms.add(new LogOutline.TermEnd(log.lastTerm(), log.lastIndex()));
        return with(log, true, new LogOutline(terms, lastCommand));
    }

    private static Inspection.Replica with(Inspection.Replica log, boolean canRun, @Nullable LogOutline outline) {
        return new Inspection.Replica(
                log.group(),
                log.lastTerm(),
                log.lastIndex(),
                1,
                log.members(),
                "",
                log.replicaId(),
                log.uid(),
                log.history(),
                log.quorums(),
                false,
                log.superseded(),
                log.obstacle(),
                canRun,
                outline);
    }

    private static void assertRefused(String message, Inspection... files) {
        assertThatThrownBy(() -> plan(List.of(files)))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining(message);
    }

    private static void assertDecision(RecoveryPlan.Group group, Step step, String server, String... discards) {
        assertThat(List.of(group.step(), group.server(), group.discards()))
                .isEqualTo(List.of(step, server, List.of(discards)));
    }

    private static RecoveryPlan.Group decide(Inspection.Replica onD, Inspection.Replica onE) {
        return plan(List.of(server("d", CLUSTER, onD), server("e", CLUSTER, onE)))
                .groups()
                .get(0);
    }

    private static Inspection server(String id, String cluster, Inspection.Replica log) {
        List<Inspection.Replica> all = List.of(
                log,
                replica(ClusterServer.SERVER_GROUP, id, 2, 5, "", 7, "abcde"),
                replica(Placement.METADATA_GROUP, id, 2, 5, "", 7, "abcde"));
        return new Inspection(1, "orders", cluster, cluster, id, 5, false, all, "").sealed();
    }

    private static Inspection.Replica log(String server, long term, long index, String... quorums) {
        return replica(1, server, term, index, "", 7, quorums);
    }

    /** A quorum has one letter for each server, which is also its replica id. */
    private static Inspection.Replica replica(
            long group, String server, long term, long index, String problem, long uid, String... quorums) {
        List<List<Inspection.Voter>> voters = Stream.of(quorums)
                .map(letters -> letters.chars()
                        .mapToObj(id -> new Inspection.Voter(id, Character.toString(id), 0))
                        .toList())
                .toList();
        List<String> members =
                voters.get(0).stream().map(Inspection.Voter::server).toList();
        return new Inspection.Replica(
                group,
                term,
                index,
                1,
                members,
                problem,
                server.charAt(0),
                uid,
                term / 1_000_000,
                voters,
                false,
                false,
                "");
    }

    private static Inspection.Replica marked(Inspection.Replica log, boolean superseded, String obstacle) {
        return new Inspection.Replica(
                log.group(),
                log.lastTerm(),
                log.lastIndex(),
                1,
                log.members(),
                "",
                log.replicaId(),
                log.uid(),
                log.history(),
                log.quorums(),
                false,
                superseded,
                obstacle);
    }
}
