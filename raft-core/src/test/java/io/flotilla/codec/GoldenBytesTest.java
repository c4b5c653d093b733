package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Outcome;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Heartbeat;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.MatchedByAll;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.model.internal.StorePoint;
import io.flotilla.spi.HandshakeRefusedException.Reason;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * The bytes of version 1, as released. A change here means that hosts of two versions do not understand one another, or
 * that stored data is not read any more: raise a version instead.
 */
class GoldenBytesTest {
    private static final long GROUP = 0x0102_0304_0506_0708L;
    private static final long UID = 0x1112_1314_1516_1718L;
    private static final String FILE = "golden-v1.txt";

    @TestFactory
    Stream<DynamicTest> bytesAreAsReleased() {
        Map<String, String> released = released();
        return encoded().entrySet().stream()
                .map(entry -> DynamicTest.dynamicTest(
                        entry.getKey(),
                        () -> assertThat(hex(entry.getValue())).isEqualTo(released.get(entry.getKey()))));
    }

    @Test
    void nothingThatWasReleasedIsMissing() {
        assertThat(encoded().keySet())
                .containsExactlyInAnyOrderElementsOf(released().keySet());
    }

    @Test
    void goldenBytesCoverEveryMessageKind() {
        assertThat(messages()).extracting(Message::kind).containsExactlyInAnyOrder(MessageKind.values());
    }

    @Test
    void hostsThatImportASnapshotAgreeOnItsGroup() {
        assertThat(Long.toHexString(GroupUid.ofImport(1, 2, 3, 4))).isEqualTo("75d15f2ecc2acdc8");
        assertThat(GroupUid.ofImport(1, 2, 4, 4)).isNotEqualTo(GroupUid.ofImport(1, 2, 3, 4));
    }

    @Test
    void theGroupUidIsAsReleased() {
        assertThat(Long.toHexString(GroupUid.of("deployment", GROUP, membership())))
                .isEqualTo("b5d191a40d58bf3e");
    }

    private static Map<String, byte[]> encoded() {
        Map<String, byte[]> all = new TreeMap<>();
        for (Message message : messages()) {
            all.put(
                    "message " + message.getClass().getSimpleName(),
                    Frames.of(FrameWriter.typeOf(message), List.of(message)));
        }
        all.put(
                "run of heartbeats",
                Frames.of(
                        FrameType.CONTROL,
                        List.of(new Heartbeat(1, 2, 3, 4, 5, 6, 7), new Heartbeat(8, 9, 10, 11, 12, 13, 14))));
        putHandshakes(all);
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        writer.add(new HostRequest.Propose(1, GROUP, UID, 1000, new byte[] {1, 2, 3}));
        writer.add(new HostRequest.Transfer(2, GROUP, UID, 2000, 3));
        all.put("requests", Frames.finish(writer));
        writer.begin(FrameType.RESPONSE);
        writer.add(new HostResponse.ProposeOk(1, 2, 3, -4, new byte[] {5}));
        writer.add(new HostResponse.ProposeOk(1, 2, 3, -4, null));
        writer.add(new HostResponse.Failed(6, 7, Outcome.APPLIED, "why"));
        writer.add(new HostResponse.TransferOk(8));
        all.put("responses", Frames.finish(writer));
        writer.begin(FrameType.HOST);
        writer.add(new HostMessage.Pinned(9));
        writer.add(new HostMessage.Liveness(10));
        all.put("host messages", Frames.finish(writer));
        writer.begin(FrameType.HOST);
        writer.add(new HostMessage.StoreAt(new StorePoint(3, 6, 7, 8)));
        all.put("host message StoreAt", Frames.finish(writer));
        writer.begin(FrameType.HOST);
        writer.add(new HostMessage.BootstrapConflict(GROUP, UID, true, false, membership()));
        all.put("host message OtherGroup", Frames.finish(writer));
        writer.begin(FrameType.HOST);
        writer.add(new HostMessage.RemovalQuery(GROUP, UID, 3));
        all.put("host message Orphan", Frames.finish(writer));
        writer.begin(FrameType.HOST);
        writer.add(new HostMessage.LeaderLookup(GROUP));
        writer.add(new HostMessage.LeaderLookupResponse(GROUP, UID, "host-a"));
        all.put("host messages GroupWanted, GroupAt", Frames.finish(writer));
        writer.begin(FrameType.REQUEST);
        writer.add(new HostRequest.SnapshotChunk(1, GROUP, UID, 1000, 2, 3, 4, 5));
        all.put("request SnapshotPart", Frames.finish(writer));
        writer.begin(FrameType.REQUEST);
        writer.add(new HostRequest.SnapshotWanted(0, GROUP, UID, 0, 2));
        writer.add(new HostRequest.SnapshotHeld(0, GROUP, UID, 0, 2, "host-b", 3, 4, 5, 6));
        all.put("requests for a snapshot of another member", Frames.finish(writer));
        writer.begin(FrameType.RESPONSE);
        writer.add(new HostResponse.SnapshotChunkOk(1, new byte[] {2, 3}));
        all.put("response SnapshotPart", Frames.finish(writer));
        putRecords(all);
        return all;
    }

    private static void putHandshakes(Map<String, byte[]> all) {
        all.put(
                "handshake",
                HandshakeCodec.encode(new Handshake(1, 2, "d", "host-a", 3, 4, Lane.MESSAGES, 1 << 20, 5, "host-b")));
        all.put(
                "handshake with address and stores",
                HandshakeCodec.encode(new Handshake(
                        1,
                        2,
                        "d",
                        "host-a",
                        3,
                        4,
                        Lane.MESSAGES,
                        1 << 20,
                        5,
                        "host-b",
                        "a:1",
                        new StorePoint(3, 6, 7, 8),
                        new StorePoint(12, 9, 10, 11),
                        null,
                        0)));
        all.put("refusal", HandshakeCodec.encodeRefusal(Reason.STORE_INCARNATION, "no"));
    }

    private static void putRecords(Map<String, byte[]> all) {
        all.put("membership", MembershipCodec.encode(membership()));
        all.put("membership with details", MembershipCodec.encode(detailed()));
        all.put(
                "record Memberships",
                RecordCodec.encode(new StoredRecord.MembershipsRecord(
                        GROUP,
                        UID,
                        List.of(new MembershipEntry(1, 1, membership()), new MembershipEntry(9, 3, detailed())))));
        all.put("record Removed", RecordCodec.encode(new StoredRecord.RemovedRecord(GROUP, 2, UID)));
        all.put(
                "record Snapshot",
                RecordCodec.encode(
                        new StoredRecord.SnapshotRecord(GROUP, UID, "1-9-f.snapshot", 9, 3, 8, 1000, 7, true)));
        all.put("record Opening", RecordCodec.encode(new StoredRecord.OpeningRecord(new StorePoint(3, 6, 7, 8))));
        all.put("record Seen", RecordCodec.encode(new StoredRecord.SeenRecord("host-b", new StorePoint(3, 6, 7, 8))));
        all.put("record Host", RecordCodec.encode(new StoredRecord.HostRecord(1, "d", "host-a", UID)));
        all.put("record Quarantine", RecordCodec.encode(new StoredRecord.QuarantineRecord(GROUP, 2, "poison")));
        all.put("record Pin", RecordCodec.encode(new StoredRecord.PinRecord("host-b", UID)));
        all.put("record PinnedBy", RecordCodec.encode(new StoredRecord.PinnedByRecord("host-b", UID)));
        all.put("record Address", RecordCodec.encode(new StoredRecord.AddressRecord("host-b:7001")));
        all.put("record Group", RecordCodec.encode(new StoredRecord.GroupRecord(GROUP, 2, UID, 3, membership())));
    }

    private static List<Message> messages() {
        return List.of(
                new PreVote(GROUP, UID, 1, 2, 3, 4, 5),
                new PreVoteResponse(GROUP, UID, 1, 2, 3, true),
                new RequestVote(GROUP, UID, 1, 2, 3, 4, 5, true),
                new VoteResponse(GROUP, UID, 1, 2, 3, false),
                new Replicate(
                        GROUP,
                        UID,
                        1,
                        2,
                        9,
                        4,
                        5,
                        3,
                        List.of(EntryBlockBuilder.single(EntryKind.COMMAND, new byte[] {7, 8, 9}, 5, 6, UID))),
                new ReplicateAck(GROUP, UID, 1, 2, 3, 4),
                new ReplicateReject(GROUP, UID, 1, 2, 3, 4, 5, 6),
                new Heartbeat(GROUP, UID, 1, 2, 3, 4, 5),
                new HeartbeatResponse(GROUP, UID, 1, 2, 3, 4),
                new ReadIndexRequest(GROUP, UID, 1, 2, 3, 4),
                new ReadIndexResponse(GROUP, UID, 1, 2, 3, 4, 5),
                new TimeoutNow(GROUP, UID, 1, 2, 3),
                new MatchedByAll(GROUP, UID, 1, 2, 3, 4),
                new Message.Removed(GROUP, UID, 1, 2, 3, 4),
                new Message.Invite(GROUP, UID, 1, 2, 3, 4),
                new Message.LagReport(GROUP, UID, 1, 2, 3, 4, 5, true),
                new Message.SnapshotOffer(GROUP, UID, 1, 2, 3, 4, 5, 6, 7));
    }

    private static Membership detailed() {
        TreeMap<Long, Member> members = new TreeMap<>();
        members.put(1L, new Member("host-a", "a:1", UID, MemberRole.VOTER, MemberRole.VOTER));
        members.put(2L, new Member("host-b", "", 7, MemberRole.LEAVING, MemberRole.LEAVING));
        members.put(4L, new Member("host-ü", "d:1", 0, MemberRole.LEARNER, MemberRole.VOTER));
        return Membership.of(members, new TreeSet<>(List.of(1L, 2L)), 5);
    }

    private static Membership membership() {
        TreeMap<Long, String> voters = new TreeMap<>(Map.of(1L, "host-a", 2L, "host-b"));
        return new Membership(
                voters,
                new TreeMap<>(Map.of(3L, "host-c")),
                new TreeMap<>(Map.of(4L, "host-ü")),
                new TreeSet<>(List.of(1L, 5L)));
    }

    private static Map<String, String> released() {
        Map<String, String> released = new TreeMap<>();
        GoldenFile.read(FILE).forEach((name, bytes) -> released.put(name, hex(bytes)));
        return released;
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }
}
