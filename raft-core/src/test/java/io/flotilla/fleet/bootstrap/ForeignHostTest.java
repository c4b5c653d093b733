package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.codec.FrameType;
import io.flotilla.codec.FrameWriter;
import io.flotilla.codec.GroupUid;
import io.flotilla.codec.Handshake;
import io.flotilla.codec.HandshakeCodec;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.Lane;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.sim.Stage;
import io.flotilla.spi.FrameParts;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.RecordingListener;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A host of the same deployment that is not a member of a group cannot impersonate a member. */
class ForeignHostTest {
    private static final long FAR_TERM = 1L << 40;

    @Test
    void messageFromTheWrongHostIsIgnored() throws TransportException {
        Fleet sim = besideAnother(81);
        long term = sim.host(1).leader(1).term();
        Transport stranger = stranger(sim);
        long groupUid =
                GroupUid.of("sim", 1, GroupConfig.founding(1, 1, Fleet.MEMBERS).foundingMembership());
        for (long claimed = 1; claimed <= 4; claimed++) {
            for (long to = 1; to <= 3; to++) {
                send(stranger, to, new Heartbeat(1, groupUid, claimed, to, FAR_TERM, 0, 0));
                send(stranger, to, new RequestVote(1, groupUid, claimed, to, FAR_TERM, 1 << 20, FAR_TERM, true));
            }
        }
        sim.stage.runFor(1_000);
        assertThat(sim.host(1).leader(1).term()).isEqualTo(term);
        sim.await(sim.propose(1, 1, "undisturbed"));
    }

    /** For the founder that never met it, the store with which it comes back is the first. */
    @Test
    void memberIsBoundToItsStore() throws TransportException {
        Fleet sim = besideAnother(84);
        long leader = sim.leaderOf(1, 1);
        long other = leader % 3 + 1;
        sim.stage.partition(List.of("h" + other), List.of("h4"));
        sim.stage.start("h4").startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.stage.runFor(1_000); // its store is met
        sim.await(sim.host(leader).addMember(1, "h4", "h4:1", Fleet.MEDIUM));
        sim.stage.crash("h4");
        sim.stage.heal();
        Transport emptied = sim.stage.impersonate("h4");
        emptied.start(new RecordingListener("sim", "h4") {
            @Override
            public byte[] handshake(String target) {
                return HandshakeCodec.encode(new Handshake(
                        Handshake.MIN_LEVEL,
                        Handshake.LEVEL,
                        "sim",
                        "h4",
                        0xE397,
                        1,
                        Lane.MESSAGES,
                        Limits.MAX_FRAME_BYTES,
                        Handshake.JOINS | Handshake.groupFeatures(0),
                        target));
            }
        });
        awaitConnected(sim, emptied);
        long term = sim.host(other).leader(1).term();
        long groupUid =
                GroupUid.of("sim", 1, GroupConfig.founding(1, 1, Fleet.MEMBERS).foundingMembership());
        for (long to = 1; to <= 3; to++) {
            send(emptied, to, new RequestVote(1, groupUid, 4, to, FAR_TERM, 1 << 20, FAR_TERM, true));
        }
        sim.stage.runFor(1_000);
        assertThat(sim.host(other).leader(1).term()).isEqualTo(term);
        sim.await(sim.propose(other, 1, "undisturbed"));
    }

    @Test
    void aForgedReplicaIdDoesNotKeepTheRealLeaderOut() throws TransportException {
        Forgery forgery = forgeTheIdOfANewLeader();
        Fleet sim = forgery.sim;
        sim.stage.runFor(3_000);

        sim.stage.heal();
        sim.stage.runFor(5_000);

        assertThat(sim.host(forgery.absent).leader(1).hostId()).isEqualTo("h5");
    }

    @Test
    void aForgedReplicaIdDoesNotKeepTheOnlyCandidateOut() throws TransportException {
        Forgery forgery = forgeTheIdOfANewLeader();
        Fleet sim = forgery.sim;
        String formerLeader = "h" + forgery.formerLeader;
        sim.stage.partition(List.of("h" + (forgery.absent % 3 + 1)), List.of(formerLeader, "h5"));
        var unused = sim.propose(5, 1, "makes the log of h5 the longest");
        sim.stage.runFor(100);
        sim.stage.crash(formerLeader);
        sim.stage.runFor(5_000);

        sim.stage.heal();
        sim.stage.runFor(60_000);

        assertThat(sim.host(forgery.absent).leader(1).hostId()).isEqualTo("h5");
    }

    private record Forgery(Fleet sim, long formerLeader, long absent) {}

    /** Replica 4 on h5 joins and leads while a founder is cut off. That founder first hears of it from h4. */
    private static Forgery forgeTheIdOfANewLeader() throws TransportException {
        Fleet sim = Fleet.on(new Stage(5, 85, EngineConfig.DEFAULT.withApplyWithStep(true)), 1);
        sim.startAll();
        sim.awaitReady();
        sim.stage.start("h5").startReplica(GroupConfig.joining(1), CounterMachine.factory());
        sim.stage.runFor(1_000); // the other hosts learn its store
        long leader = sim.leaderOf(1, 1);
        long absent = leader % 3 + 1;
        sim.stage.partition(List.of("h" + absent), List.of("h" + leader, "h" + (absent % 3 + 1), "h5"));
        sim.await(sim.host(leader).addMember(1, "h5", "h5:1", Fleet.MEDIUM));
        sim.await(sim.host(leader).transferLeadership(1, 4, Fleet.MEDIUM));
        long groupUid =
                GroupUid.of("sim", 1, GroupConfig.founding(1, 1, Fleet.MEMBERS).foundingMembership());
        send(stranger(sim), absent, new Heartbeat(1, groupUid, 4, absent, 0, 0, 0));
        return new Forgery(sim, leader, absent);
    }

    @Test
    void aRequestOfAnotherHostMakesOneHopAndNamesTheIncarnationOfTheGroup() throws TransportException {
        Fleet sim = besideAnother(82);
        long leader = sim.leaderOf(1, 1);
        long groupUid =
                GroupUid.of("sim", 1, GroupConfig.founding(1, 1, Fleet.MEMBERS).foundingMembership());
        Transport stranger = stranger(sim);
        request(stranger, leader, new HostRequest.Propose(1, 1, groupUid + 1, 1_000, new byte[1]));
        request(stranger, leader % 3 + 1, new HostRequest.Propose(2, 1, groupUid, 1_000, new byte[1]));
        sim.stage.runFor(1_000);
        assertThat(sim.localCount(leader, 1)).as("applied").isEqualTo(0L);
        request(stranger, leader, new HostRequest.Propose(3, 1, groupUid, 1_000, new byte[1]));
        sim.stage.runFor(1_000);
        assertThat(sim.localCount(leader, 1))
                .as("of the leader's own incarnation")
                .isEqualTo(1L);
    }

    @Test
    void aTransferThatAnotherHostAsksForMakesOneHop() throws TransportException {
        Fleet sim = besideAnother(83);
        long leader = sim.leaderOf(1, 1);
        long follower = leader % 3 + 1;
        long groupUid =
                GroupUid.of("sim", 1, GroupConfig.founding(1, 1, Fleet.MEMBERS).foundingMembership());
        Transport stranger = stranger(sim);
        request(stranger, follower, new HostRequest.Transfer(1, 1, groupUid, 1_000, follower));
        sim.stage.runFor(1_000);
        assertThat(sim.leaderOf(1, 1)).as("asked of a follower").isEqualTo(leader);
        request(stranger, leader, new HostRequest.Transfer(2, 1, groupUid, 1_000, follower));
        sim.stage.runFor(1_000);
        assertThat(sim.leaderOf(1, 1)).as("asked of the leader").isEqualTo(follower);
    }

    private static void request(Transport from, long to, HostRequest request) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        writer.add(request);
        send(from, to, writer);
    }

    private static Fleet besideAnother(long seed) {
        Fleet sim = Fleet.on(new Stage(4, seed, EngineConfig.DEFAULT.withApplyWithStep(true)), 1);
        sim.startAll();
        sim.awaitReady();
        return sim;
    }

    /** Host h4, which holds nothing, with connections to the others. */
    private static Transport stranger(Fleet sim) throws TransportException {
        Transport transport = sim.stage.impersonate("h4");
        transport.start(new RecordingListener("sim", "h4"));
        awaitConnected(sim, transport);
        return transport;
    }

    private static void awaitConnected(Fleet sim, Transport transport) {
        assertThat(sim.stage.runUntil(
                        () -> transport.connections().values().stream().allMatch(Transport.ConnectionInfo::connected),
                        2_000))
                .isTrue();
        sim.stage.runFor(500);
    }

    private static void send(Transport from, long to, Message message) {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.CONTROL);
        writer.add(message);
        send(from, to, writer);
    }

    private static void send(Transport from, long to, FrameWriter writer) {
        FrameParts parts = new FrameParts();
        writer.finish(parts);
        assertThat(from.send("h" + to, parts)).isTrue();
    }
}
