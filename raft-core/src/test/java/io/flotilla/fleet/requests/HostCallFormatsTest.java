package io.flotilla.fleet.requests;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupInfo;
import io.flotilla.Groups;
import io.flotilla.LogPosition;
import io.flotilla.Routing;
import io.flotilla.codec.LogFetch;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCallRecorder;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Pins the names and bytes that the last release uses for the library's host calls, as they pass between running hosts.
 * A rolling upgrade depends on them, so never change an expected value. {@code LogFetchTest} pins the bytes of a fetch.
 */
@Tag("slow")
class HostCallFormatsTest {
    /** Stands for eight random bytes: a token, a store incarnation, or a group uid that derives from one. */
    private static final String RANDOM = ".{16}";
    /** Stands for a timeout in nanoseconds, from about 0.3 to 13 seconds. */
    private static final String TIME_LEFT = "0000000(?!00)[0-2].{8}";

    private static final long GROUP = 7;
    private static final String UID = "ed7a59e2eaa7a47e";
    private static final List<String> MEMBERS = List.of("h1", "h2", "h3");

    private final Set<HostCallRecorder.Exchange> seen = new LinkedHashSet<>();
    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> config.placement(true));

    /** The group is on h1 to h3, and has applied one command. */
    HostCallFormatsTest() {
        fleet.stage.wrapTransports(transport -> new HostCallRecorder(transport, seen::add));
        IntStream.rangeClosed(1, 5).forEach(fleet::restart);
        fleet.stage.runFor(2_000);
        fleet.await(groups(4).create(GROUP, MEMBERS, TIMEOUT));
        fleet.await(groups(4).transferLeadership(GROUP, "h1", TIMEOUT));
        fleet.await(fleet.host(1).propose(GROUP, Fleet.COMMAND, TIMEOUT, Routing.FORWARD));
        fleet.stage.runFor(1_000);
    }

    @Test
    void groupHistory() {
        String pinnedBy = text("h2\nh3\nh4\nh5");
        assertSeen("flotilla.groups.history", i64(GROUP), "00" + "00" + pinnedBy);
        assertAnswer("h1", "flotilla.groups.history", i64(GROUP), "00" + "01" + pinnedBy);
        enableRegistry();
        assertAnswer("h1", "flotilla.groups.history", i64(8), "01" + "00" + pinnedBy);
    }

    @Test
    void bootstrap() {
        String service = "flotilla.groups.bootstrap";
        String members = "0103" + "010000000000000002006831" + "020000000000000002006832" + "030000000000000002006833"
                + "000000";
        assertSeen(service, i64(GROUP) + UID + members, "01");
        assertAnswer("h5", service, i64(GROUP) + UID, "00");
        assertAnswer("h1", service, i64(GROUP) + i64(1), "04");
        deleteThirdReplica();
        assertAnswer("h3", service, i64(GROUP) + UID, "02");
        fleet.await(groups(1).destroy(GROUP, TIMEOUT));
        fleet.stage.runFor(5_000);
        assertAnswer("h1", service, i64(GROUP) + UID, "03");
    }

    @Test
    void consistencyCheck() {
        long index = fleet.await(groups(4).checkConsistency(GROUP, TIMEOUT)).index();
        assertSeen("flotilla.check.expect", i64(GROUP) + RANDOM + TIME_LEFT, "");
        assertSeen("flotilla.check.collect", RANDOM, i64(index) + i64(1));
    }

    @Test
    void inactiveMember() {
        assertAnswer("h3", "flotilla.member.inactive", i64(GROUP) + i64(3), "00");
        deleteThirdReplica();
        fleet.await(fleet.host(1).addMember(GROUP, "h3", "", TIMEOUT));
        assertSeen("flotilla.member.inactive", i64(GROUP) + i64(3), "01");
    }

    @Test
    void deletedMember() {
        assertAnswer("h3", "flotilla.member.deleted", i64(GROUP) + i64(3), "00");
        deleteThirdReplica();
        assertAnswer("h3", "flotilla.member.deleted", i64(GROUP) + i64(3), "01");
    }

    @Test
    void ping() {
        assertAnswer("h2", "flotilla.member.serving", i64(0) + i64(0), i64(0));
    }

    @Test
    void memberStates() {
        fleet.await(fleet.host(2).drain(TIMEOUT));
        String serving = i64(2) + i64(fleet.host(2).info(GROUP).membershipIndex()) + "01" + "01";
        assertAnswer(
                "h2", "flotilla.member.states", i64(GROUP) + UID + i64(8) + UID, serving + i64(0) + i64(0) + "0000");
    }

    @Test
    void silentPeers() {
        fleet.mute(1, 3);
        fleet.crash(5);
        assertAnswer("h1", "flotilla.member.silent", i64(500_000_000) + text("h2\nh3\nh5"), text("h3\nh5"));
    }

    @Test
    void recordedReplica() {
        assertAnswer("h1", "flotilla.member.recorded", i64(GROUP), "01");
        assertAnswer("h1", "flotilla.member.recorded", i64(GROUP + 1), "00");
    }

    @Test
    void verifiedMember() {
        assertAnswer("h1", "flotilla.member.verify", i64(GROUP) + i64(1), "00");
        fleet.stage.runFor(1_000);
        assertAnswer("h1", "flotilla.member.verify", i64(GROUP) + i64(1), "01");
        assertAnswer("h1", "flotilla.group.verify", i64(GROUP), "01");
    }

    @Test
    void awaitedReplicas() {
        fleet.wipe(3);
        fleet.stage.runFor(2_000);
        assertSeen("flotilla.member.awaited", text("h3"), i64(1) + i64(0));
        fleet.crash(2);
        fleet.stage.start("h2");
        fleet.stage.runFor(3_000);
        assertSeen("flotilla.member.awaited", text("h3"), i64(0) + i64(0) + i64(GROUP));
    }

    @Test
    void failedReplica() {
        enableRegistry();
        PlacementConfig config =
                Objects.requireNonNull(fleet.host(1).placement().cached());
        fleet.await(fleet.host(1)
                .placement()
                .update(config.withBalancing(config.balancing().withReplaceAfter(Duration.ofSeconds(1))), TIMEOUT));
        fleet.await(fleet.host(3).groups().stopReplica(GROUP));
        fleet.failingToOpen.add("h3");
        assertThat(groups(3).startAll(group -> fleet.factory("h3", group))).containsOnlyKeys(GROUP);
        fleet.stage.runFor(1_100);
        fleet.stage.runFor(10_000);
        assertSeen("flotilla.placement.absent", i64(GROUP) + i64(3), "03");
    }

    @Test
    void subscription() {
        LogPosition end = fleet.await(fleet.host(4).reads().endPosition(GROUP, TIMEOUT));
        long uid = fleet.host(1).groups().uid(GROUP);
        assertSeen("flotilla.log.end", i64(GROUP) + TIME_LEFT, "01" + i64(end.nextIndex()) + i64(uid) + i64(0));
        assertThat(LogFetch.SERVICE).isEqualTo("flotilla.log.follow");
        LogFetch fetch = new LogFetch(GROUP, LogPosition.START, 0, 4096);
        byte[] batch = fleet.await(fleet.host(4).calls().call("h1", LogFetch.SERVICE, fetch.encode(), TIMEOUT));
        assertThat(fetch.decodeBatch(batch).groupUid()).isEqualTo(uid);
    }

    @Test
    void placementReport() {
        GroupInfo info = fleet.host(1).info(GROUP);
        String voter = utf("VOTER") + utf("VOTER") + "00";
        String row = i64(GROUP)
                + i64(1)
                + utf("LEADER")
                + i64(info.leader().term())
                + i64(info.membershipIndex())
                + i64(info.commitIndex())
                + i64(info.appliedIndex());
        String members = "03" + i64(1) + utf("h1") + voter + i64(2) + utf("h2") + voter + i64(3) + utf("h3") + voter;
        String noProblems = utf("") + "00000000" + "01" + "00000000" + "00000000";
        assertAnswer(
                "h1",
                "flotilla.placement.report",
                i64(0) + i64(GROUP),
                "01" + "01" + row + members + "0000" + noProblems);
        assertAnswer(
                "h1",
                "flotilla.placement.report",
                i64(0) + i64(GROUP) + i64(65_536),
                "01" + "01" + row + members + "0000" + noProblems);

        enableRegistry();
        assertSeen("flotilla.placement.report", i64(1) + i64(Long.MIN_VALUE), "01.*0000" + noProblems);
    }

    @Test
    void versionsInAPlacementReport() {
        fleet.stage.configure(
                (host, config) -> config.placement(true).resolver(group -> null).applicationVersion(258));
        fleet.restart(5);
        fleet.stage.runFor(2_000);
        assertAnswer("h5", "flotilla.placement.report", i64(0) + i64(0), "010000.*" + "00000102" + "00000000");
    }

    @Test
    void problemsInAPlacementReport() {
        fleet.await(fleet.host(3).groups().stopReplica(GROUP));
        fleet.failingToOpen.add("h3");
        assertThat(groups(3).startAll(group -> fleet.factory("h3", group))).containsOnlyKeys(GROUP);
        String stopped = "00000001" + i64(GROUP);
        String problems = "00000001" + i64(GROUP) + "00.*" + text("java.io.IOException") + ".*";
        assertAnswer(
                "h3",
                "flotilla.placement.report",
                i64(0) + i64(0),
                "01" + "0000" + utf("") + stopped + "01" + problems + "00000000");
    }

    @Test
    void deletedReplicas() {
        String service = "flotilla.placement.absent";
        deleteThirdReplica();
        assertAnswer("h3", service, i64(GROUP) + i64(3) + i64(8) + i64(3), "01" + "00");

        fleet.wipe(2);
        for (String answer : List.of("00", "00", "02")) { // inactive for 0, 20 and 40 seconds
            assertAnswer("h2", service, i64(GROUP) + i64(2), answer);
            fleet.stage.runFor(20_000);
        }
    }

    @Test
    void replicaSizes() {
        assertAnswer("h1", "flotilla.placement.sizes", i64(8) + i64(9), i64(-1) + i64(-1));
    }

    @Test
    void registry() {
        String activeWithoutMembers = "02" + "00000000";
        enableRegistry();
        fleet.await(groups(4).create(8, TIMEOUT));
        assertSeen("flotilla.registry.existing", i64(Long.MIN_VALUE), RANDOM + i64(GROUP) + UID + activeWithoutMembers);
        assertSeen("flotilla.registry.create", i64(8), i64(8) + RANDOM + activeWithoutMembers);
    }

    private Groups groups(int host) {
        return fleet.host(host).groups();
    }

    private void deleteThirdReplica() {
        fleet.await(fleet.host(3).groups().stopReplica(GROUP));
        fleet.await(groups(3).deleteReplica(GROUP));
    }

    private void enableRegistry() {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String hostId : MEMBERS) {
            fleet.stage.host(hostId).placement().bootstrap(MEMBERS);
            hosts.put(hostId, new PlacementConfig.Host("", "", false));
        }
        fleet.await(fleet.host(1).placement().update(PlacementConfig.ofRegistry(3, hosts), TIMEOUT));
        fleet.stage.runFor(10_000);
    }

    /** Asserts that a host has made this call. The request and the answer are regular expressions. */
    private void assertSeen(String service, String request, String answer) {
        assertThat(seen)
                .filteredOn(call -> call.service().equals(service))
                .as("a call with the request %s and the answer %s", request, answer)
                .anyMatch(
                        call -> call.request().matches(request) && call.answer().matches(answer));
    }

    /** Sends a request as a host of release 0.4 would. The answer is a regular expression. */
    private void assertAnswer(String hostId, String service, String request, String answer) {
        byte[] bytes = fleet.await(
                fleet.host(4).calls().call(hostId, service, HexFormat.of().parseHex(request), TIMEOUT));
        assertThat(HexFormat.of().formatHex(bytes)).matches(answer);
    }

    /** Big endian. */
    private static String i64(long value) {
        return HexFormat.of().toHexDigits(value);
    }

    private static String utf(String value) {
        return HexFormat.of().toHexDigits((short) value.length()) + text(value);
    }

    private static String text(String value) {
        return HexFormat.of().formatHex(value.getBytes(UTF_8));
    }
}
