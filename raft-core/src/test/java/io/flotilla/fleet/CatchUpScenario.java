package io.flotilla.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.util.function.BooleanSupplier;

/**
 * A scenario on a {@link Fleet}: three initial members of group 1 that commit entries and compact their logs, and a
 * member that must catch up: a fourth host, or the third after downtime.
 */
public final class CatchUpScenario {
    /** A snapshot of this size is sent in a dozen chunks. */
    public static final int LARGE = 3 << 20;

    /** More log than is kept for a member that is away. */
    private static final int FORGOTTEN_MIB = 44;

    public final Stage stage = new Stage(4, 7, EngineConfig.DEFAULT);
    public final Fleet sim = Fleet.on(stage, 1);

    public long proposed;

    public CatchUpScenario(StateMachineKind kind, int padding) {
        for (String host : new String[] {"h1", "h2", "h3", "h4"}) {
            sim.disks.put(host + "/1", new HostCounter(kind, padding));
        }
    }

    public HostCounter machine(long host) {
        return sim.disk("h" + host, 1);
    }

    public NodeHost host(long host) {
        return sim.host(host);
    }

    public GroupInfo info(long host) {
        return host(host).info(1);
    }

    public CatchUpScenario started() {
        for (long host = 1; host <= 3; host++) {
            startFounder(host);
        }
        sim.awaitReady();
        propose(1, 20);
        return this;
    }

    /** Takes only the snapshots that a test requests. */
    private NodeHost startFounder(long host) {
        NodeHost founder = stage.start("h" + host);
        founder.startReplica(
                GroupConfig.founding(1, host, Fleet.MEMBERS).withSnapshotAfter(Long.MAX_VALUE, Long.MAX_VALUE),
                machine(host).factory());
        return founder;
    }

    public void propose(long host, int count) {
        for (int i = 0; i < count; i++) {
            proposed++;
            assertThat(sim.await(sim.propose(host, 1, "a command")).value()).isEqualTo(proposed);
        }
    }

    /** The initial member that is the leader; 0 for none. */
    public long leader() {
        for (long host : new long[] {1, 2, 3}) {
            if (stage.hosts().containsKey("h" + host) && info(host).role().equals("leader")) {
                return host;
            }
        }
        return 0;
    }

    /** Every host takes a snapshot, and compacts the entries that all have. */
    public void forget() {
        stage.hosts().keySet().forEach(host -> sim.await(stage.host(host).snapshot(1, Fleet.LONG)));
        await(() ->
                stage.hosts().values().stream().allMatch(host -> host.info(1).firstIndex() > 10));
    }

    /** Crashes the third host, and writes more than the others retain for it. Returns the leader. */
    public long leaveThirdBehind() {
        stage.crash("h3");
        machine(3).crash();
        await(() -> leader() != 0);
        long before = info(1).lastIndex();
        write(FORGOTTEN_MIB);
        sim.await(host(1).snapshot(1, Fleet.LONG));
        sim.await(host(2).snapshot(1, Fleet.LONG));
        await(() -> info(1).firstIndex() > before + 1 && info(2).firstIndex() > before + 1);
        return leader();
    }

    public void write(int mib) {
        for (int i = 0; i < mib; i++) {
            proposed++;
            sim.await(host(leader()).propose(1, new byte[1_000_000], Fleet.LONG, Routing.FORWARD));
        }
    }

    /** Restarts the third host. */
    public NodeHost thirdReturns() {
        return startFounder(3);
    }

    /** Starts a joining replica on the fourth host, and requests its addition. */
    public NodeHost fourthJoins() {
        NodeHost fourth = stage.start("h4");
        fourth.startReplica(GroupConfig.joining(1), machine(4).factory());
        stage.runFor(500);
        var unused = host(1).addMember(1, "h4", "h4:1", Fleet.LONG);
        return fourth;
    }

    public void await(BooleanSupplier condition) {
        sim.until(condition, 120_000);
    }

    /** Waits until a host has applied all entries, and checks its state. */
    public void awaitCaughtUp(long host) {
        await(() -> host(host).info().groups().stream()
                .anyMatch(info ->
                        info.appliedIndex() == lastIndex() && !info.role().equals("installing")));
        sim.await(host(host).ready(1, Fleet.LONG));
        assertThat(sim.await(host(host).read(1, "count", Fleet.LONG))).isEqualTo(proposed);
        assertThat(machine(host).open()).isEqualTo(1);
    }

    private long lastIndex() {
        return stage.hosts().values().stream()
                .flatMap(host -> host.info().groups().stream())
                .mapToLong(GroupInfo::lastIndex)
                .max()
                .orElse(0);
    }
}
