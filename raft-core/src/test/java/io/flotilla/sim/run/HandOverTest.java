package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Clients;
import io.flotilla.sim.work.KvWorkload;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A gracefully closing host transfers every leadership that another host can take. */
class HandOverTest {
    private static final long MS = 1_000_000;
    private static final long LESS_THAN_AN_ELECTION_TIMEOUT_NS = 300 * MS;
    /** The one-way latency from the closing host to two of the group's three members. */
    private static final long DELAY_NS = 100 * MS;

    /** The duration of the cut. */
    private static final long LOST_NS = 100 * MS;

    private static final long FAR = 4;
    private static final long FAR_GROUP = 2;
    private static final long TIMEOUT_NS = 5_000 * MS;

    private static NodeHost nodeOf(SimHost host) {
        return Objects.requireNonNull(host.node());
    }

    /** All hosts are up, and the first leads the first group. */
    private static SimHost leadingGroup1(World world) {
        world.hosts().forEach(SimHost::start);
        world.runFor(5_000 * MS);
        SimHost leader = world.host(1);
        leader.transfer(1, leader.replicaOf(1), TIMEOUT_NS);
        world.runFor(1_000 * MS);
        return leader;
    }

    /** One group's successor is near and up to date. Another's is far, and lacks the last proposal. */
    @Test
    void closingWaitsForTheLeadershipThatIsTakenLast() {
        World world = World.still(
                Shape.plain().with(Setting.HOSTS, 5).with(Setting.VOTERS, 3).with(Setting.GROUPS, 5));
        try (Quiet quiet = new Quiet()) {
            world.hosts().forEach(SimHost::start);
            world.runFor(5_000 * MS);
            SimHost leader = world.host(1);
            for (long group : leader.groups()) {
                leader.transfer(group, leader.replicaOf(group), TIMEOUT_NS);
            }
            world.runFor(1_000 * MS);
            assertThat(leadersOf(world, leader)).containsOnly(leader.toString());
            world.network().link(1, FAR).delay(DELAY_NS, Long.MAX_VALUE);
            world.network().link(1, FAR + 1).delay(DELAY_NS, Long.MAX_VALUE);
            KvWorkload workload = new KvWorkload();
            new Clients(world, workload, 1).call(workload.probe(world, FAR_GROUP), leader, TIMEOUT_NS, () -> {});
            world.runFor(MS);
            long beganNs = world.nowNs();
            leader.close();
            assertThat(world.nowNs() - beganNs).isGreaterThan(DELAY_NS + DELAY_NS / 2);
            world.runFor(LESS_THAN_AN_ELECTION_TIMEOUT_NS);
            assertThat(leadersOf(world, leader)).doesNotContain(leader.toString(), "");
        }
    }

    /** All logs are equally long, so only its missing responses show that a host is down. */
    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4, 5})
    void leadershipIsNotTransferredToACrashedHost(long silent) {
        World world = World.still(Shape.plain().with(Setting.HOSTS, 5).with(Setting.VOTERS, 5));
        try (Quiet quiet = new Quiet()) {
            SimHost leader = leadingGroup1(world);
            world.host(silent).crash();
            world.runFor(1_000 * MS);
            assertThat(leadersOf(world, leader)).hasSize(3).containsOnly(leader.toString());
            leader.close();
            world.runFor(LESS_THAN_AN_ELECTION_TIMEOUT_NS);
            assertThat(leadersOf(world, leader)).doesNotContain(leader.toString(), "");
        }
    }

    /** Found by seed 1797609255751: the TimeoutNow was lost during a reconnect, and was not repeated. */
    @Test
    void lostTimeoutNowIsResent() {
        World world = World.still(Shape.plain().with(Setting.TCP, 0));
        try (Quiet quiet = new Quiet()) {
            SimHost leader = leadingGroup1(world);
            assertThat(leadersOf(world, leader)).hasSize(2).containsOnly(leader.toString());
            world.network().cutAll(world.nowNs() + LOST_NS);
            leader.close();
            world.runFor(LESS_THAN_AN_ELECTION_TIMEOUT_NS);
            assertThat(leadersOf(world, leader)).doesNotContain(leader.toString(), "");
        }
    }

    /** The leaders of this host's groups, according to the other running members. */
    private static List<String> leadersOf(World world, SimHost member) {
        List<String> leaders = new ArrayList<>();
        for (long group : member.groups()) {
            for (SimHost other : world.hosts()) {
                if (other != member && other.isUp() && other.replicaOf(group) != 0) {
                    leaders.add(nodeOf(other).leader(group).hostId());
                }
            }
        }
        return leaders;
    }
}
