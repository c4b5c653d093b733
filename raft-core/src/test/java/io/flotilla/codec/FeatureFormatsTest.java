package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException.GroupDestroyed;
import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.FlotillaException.LookupFailed;
import io.flotilla.FlotillaException.MembershipChanged;
import io.flotilla.FlotillaException.PayloadTooBig;
import io.flotilla.FlotillaException.ResultUnavailable;
import io.flotilla.FlotillaException.SessionExpired;
import io.flotilla.FlotillaException.Unsupported;
import io.flotilla.Outcome;
import io.flotilla.buffer.ByteView;
import io.flotilla.client.SessionCommand;
import io.flotilla.codec.HostMessage.InitialMemberAnswer.Verdict;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.routing.ForwardedFailure;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.SessionTable;
import io.flotilla.rsm.WitnessMachine;
import io.flotilla.snapshot.CorruptSnapshotException;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.snapshot.SnapshotWriter;
import io.flotilla.spi.BadFrameException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Golden bytes, round trips and truncation of the formats that release a3cde04 does not have. */
class FeatureFormatsTest {
    private static final long GROUP = 0x0102_0304_0506_0708L;
    private static final long UID = 0x1112_1314_1516_1718L;
    private static final long TOKEN = 0x2122_2324_2526_2728L;
    private static final byte[] TAIL = {7, 8, 9};
    private static final Map<String, byte[]> GOLDEN = GoldenFile.read("golden-features.txt");

    /** Frame and record decoders first correct the length or checksum, so that damage reaches the field parsers. */
    private interface Decoder {
        Object decode(byte[] bytes) throws BadFrameException;
    }

    /** {@code tailBytes} is the length of a last field that extends to the end, so any shorter one is valid too. */
    private record Format(String name, Object value, Supplier<byte[]> encoder, Decoder decoder, int tailBytes) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Format> formats() {
        return Stream.of(hostFormats(), recordFormats(), otherFormats(), pieceFormats())
                .flatMap(formats -> formats);
    }

    private static Stream<Format> pieceFormats() {
        return Stream.of(
                request(
                        "RequestPiece",
                        new HostRequest.RequestPiece(
                                1, GROUP, UID, 1000, HostRequest.RequestPiece.Content.QUERY, new Piece(258, 4, TAIL)),
                        TAIL.length),
                response(
                        "ResultPiece", new HostResponse.ResultPiece(1, 2, 3, 4, new Piece(258, 4, TAIL)), TAIL.length));
    }

    private static Stream<Format> hostFormats() {
        return Stream.of(
                host("Destroyed", new HostMessage.Destroyed(GROUP, UID)),
                host("Draining", new HostMessage.Draining(true)),
                host("LeaderCount", new HostMessage.LeaderCount(258)),
                host("Condition", new HostMessage.Condition(1, 2, true, false, true)),
                host("Leaving", new HostMessage.Leaving(UID)),
                host("BadLinks", new HostMessage.BadLinks(List.of("a", "bc"), List.of(), List.of("d"))),
                host("Referral", new HostMessage.Referral("b", "b:7")),
                host("StateDisk", new HostMessage.StateDisk(258, 3, true)),
                host("GroupListQuery", new HostMessage.GroupListQuery(UID)),
                host("GroupList", new HostMessage.GroupList(UID, GroupIdRanges.of(List.of(7L, 1L, 2L, 3L)))),
                host(
                        "BootstrapQuery",
                        new HostMessage.BootstrapQuery(
                                2, TOKEN, List.of(new HostMessage.BootstrapQuery.Group(GROUP, UID)))),
                host(
                        "BootstrapAnswer",
                        new HostMessage.BootstrapAnswer(
                                2, TOKEN, List.of(new HostMessage.BootstrapAnswer.Known(GROUP, UID, true, "{1=a}")))),
                host("Pulse", new HostMessage.Pulse(2, 5, true, GROUP, 1000)),
                host("PeerFeatures", new HostMessage.PeerFeatures("b", UID, 3, 0xf35)),
                host("InitialMemberQuery", new HostMessage.InitialMemberQuery(GROUP, UID, 2, 3, true)),
                host(
                        "InitialMemberAnswer",
                        new HostMessage.InitialMemberAnswer(GROUP, UID, 2, 3, Verdict.REJECTED, null)),
                host(
                        "InitialMemberAnswer with members",
                        new HostMessage.InitialMemberAnswer(
                                GROUP,
                                UID,
                                2,
                                3,
                                Verdict.ACCEPTED,
                                Membership.ofVoters(new TreeMap<>(Map.of(2L, "b"))))),
                host("Support", new HostMessage.Support(HostMessage.Support.Step.ACCEPT, GROUP, UID, 2, 3, 4, 5)));
    }

    private static Stream<Format> recordFormats() {
        return Stream.of(
                stored(
                        "Settings",
                        new StoredRecord.SettingsRecord(
                                new GroupConfig(GROUP, 2, null, 1500, 1 << 24, 5000, 1 << 26, 0)),
                        0),
                stored(
                        "Rebuild",
                        new StoredRecord.RebuildRecord(
                                UID,
                                MemberRole.WITNESS,
                                true,
                                new GroupConfig(GROUP, 2, null, 1500, 1 << 24, 5000, 1 << 26, 0)),
                        0),
                stored("Directory", new StoredRecord.DirectoryRecord(1, 2, "/h", "file:///s", false), 0),
                stored("SharedStore", new StoredRecord.DirectoryRecord(1, 2, "/h", "file:///s", true), 0),
                stored("Reading", new StoredRecord.ReadingRecord(UID, 2, 9), 0),
                stored("PeerGroups", new StoredRecord.PeerGroupsRecord("b", GroupIdRanges.of(List.of(1L, 2L))), 0),
                stored("Features", new StoredRecord.FeaturesRecord("b", 0xf35), 0),
                stored(
                        "FeatureReport",
                        new StoredRecord.FeatureReportRecord(new HostMessage.PeerFeatures("b", UID, 3, 0xf35)),
                        0),
                stored("Clock", new StoredRecord.ClockRecord(1, 2, 7, 9, 400, 30, 1, 500), 0),
                stored("Sessions", new StoredRecord.SessionsRecord(9, 8, TAIL), TAIL.length),
                stored(
                        "RetainedLog",
                        new StoredRecord.RetainedLogRecord(2, 7, 3, 9, new long[] {5, 6}, new long[] {9, 400}),
                        0));
    }

    private static Stream<Format> otherFormats() {
        SortedMap<String, MemberSpec> target = new TreeMap<>(
                Map.of("a", MemberSpec.voter("a:1"), "b", MemberSpec.learner(""), "c", MemberSpec.witness("")));
        return Stream.of(
                request("Echo", new HostRequest.Echo(1, GROUP, true), 0),
                request("QueryCheck", new HostRequest.QueryCheck(1, GROUP, 0, 0), 0),
                request("Sleep", new HostRequest.Sleep(1, GROUP, UID, HostRequest.Sleep.Step.ACCEPT, 2, 3, 4), 0),
                request(
                        "SnapshotNotice",
                        new HostRequest.SnapshotNotice(GROUP, UID, HostRequest.SnapshotNotice.Kind.FAILED, 2, 3),
                        0),
                request("Reconfigure", new HostRequest.Reconfigure(0, GROUP, UID, 0, target, 5), 0),
                request(
                        "session entry",
                        new HostRequest.Propose(1, GROUP, UID, 1000, TAIL, EntryKind.SESSION),
                        TAIL.length),
                request(
                        "session entry with the reserve",
                        new HostRequest.Propose(1, GROUP, UID, 1000, TAIL, EntryKind.SESSION, true),
                        TAIL.length),
                request(
                        "group call",
                        new HostRequest.CallGroup(1, GROUP, UID, 1000, new GroupCall.Query(TAIL, true)),
                        TAIL.length),
                request("WitnessInvite", new HostRequest.WitnessInvite(0, GROUP, UID, 0, 2, 3, 4), 0),
                request(
                        "WitnessSnapshot",
                        new HostRequest.WitnessSnapshot(0, GROUP, UID, 0, 2, 3, 4, TAIL),
                        TAIL.length),
                call("Query", new GroupCall.Query(TAIL, true), TAIL.length),
                call("FindLeader", new GroupCall.FindLeader(), 0),
                call("ReadMembership", new GroupCall.ReadMembership(), 0),
                call("Replace", new GroupCall.Change(new MembershipEdit.Replace(target, MembershipEdit.ANY_INDEX)), 0),
                call("add", new GroupCall.Change(new MembershipEdit.OneHost("c", MemberSpec.witness("c:1"))), 0),
                call("remove", new GroupCall.Change(new MembershipEdit.OneHost("c", null)), 0),
                call("Transfer by id", new GroupCall.Transfer(2, ""), 0),
                call("Transfer by host", new GroupCall.Transfer(0, "b"), 0),
                call("UseFeature", new GroupCall.UseFeature(GroupFeatures.LEASES, 800), 0),
                new Format(
                        "membership with a version",
                        versioned(),
                        () -> MembershipCodec.encode(versioned()),
                        MembershipCodec::decode,
                        0),
                new Format(
                        "membership",
                        membership(),
                        () -> MembershipCodec.encode(membership()),
                        MembershipCodec::decode,
                        0));
    }

    @ParameterizedTest
    @MethodSource("formats")
    void valueEncodesToItsGoldenBytesAndBack(Format format) throws BadFrameException {
        assertThat(format.encoder.get()).isEqualTo(golden(format.name));
        assertThat(format.decoder.decode(golden(format.name)))
                .hasSameClassAs(format.value)
                .usingRecursiveComparison()
                .isEqualTo(format.value);
    }

    /** An earlier release refuses a membership with a byte more than it expects. */
    @Test
    void eachShardFormatAddsAByteToTheMembership() {
        long supported = membership().features().supported();
        int length = MembershipCodec.encode(membership()).length;
        for (long bit :
                new long[] {GroupFeatures.SHARD_MESSAGES, GroupFeatures.SHARD_FORMAT_4, GroupFeatures.SHARD_FORMAT_5}) {
            supported |= bit;
            Membership guarded = membership().withFeatures(new GroupFeatures(supported, 800, true));
            byte[] bytes = MembershipCodec.encode(guarded);

            assertThat(bytes).hasSize(++length);
            assertThat(MembershipCodec.decode(bytes)).isEqualTo(guarded);
            assertThatThrownBy(() -> MembershipCodec.decode(Arrays.copyOf(bytes, bytes.length - 1)))
                    .isInstanceOf(CorruptRecordException.class);
        }
    }

    @ParameterizedTest
    @MethodSource("formats")
    void missingAndSurplusBytesAreRejected(Format format) {
        byte[] bytes = golden(format.name);
        for (int length = 1; length < bytes.length - format.tailBytes; length++) {
            assertRejected(format, Arrays.copyOf(bytes, length));
        }
        if (format.tailBytes == 0) {
            assertRejected(format, Arrays.copyOf(bytes, bytes.length + 1));
        }
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource({
        "host Draining, flag, 8, 2",
        "host GroupList, ignored bits, 16, 64",
        "host GroupList, odd number of bounds, 17, 3",
        "host BootstrapAnswer, flag, 35, 2",
        "host InitialMemberAnswer, verdict, 40, 3",
        "request Reconfigure, role, 48, 4",
        "request session entry, entry kind, 36, 2",
        "request WitnessInvite, sender, 36, 0",
        "request WitnessSnapshot, term, 44, 0",
        "call Query, lease flag, 1, 2",
        "call FindLeader, operation, 0, 8",
        "record Settings, election timeout, 27, -1",
        "record Rebuild, role, 16, 4",
        "membership with a version, application version, 17, -1",
        "membership, version, 0, 4",
        "membership, lease, 11, 1",
        "membership, destroyed flag, 13, 2"
    })
    void fieldOutOfRangeIsRejected(String name, String field, int offset, byte value) {
        byte[] bytes = golden(name);
        bytes[offset] = value;
        assertRejected(
                formats().filter(format -> format.name.equals(name)).findFirst().orElseThrow(), bytes);
    }

    @Test
    void sessionEntriesMatchTheirGoldenBytes() {
        assertThat(SessionEntry.encode(SessionEntry.OPEN, 0, TOKEN, new byte[0]))
                .isEqualTo(golden("session open"));
        assertThat(SessionEntry.encode(SessionEntry.CLOSE, 5, TOKEN, new byte[0]))
                .isEqualTo(golden("session close"));
        byte[] command = SessionEntry.encode(SessionEntry.COMMAND, 5, TOKEN, TAIL);
        SessionEntry.putSequence(command, 0, 1090, 800);
        assertThat(command).isEqualTo(golden("session command"));
        assertThat(SessionEntry.token(command, 0)).isEqualTo(TOKEN);
        assertThat(SessionEntry.lowestNeeded(command, 0)).isEqualTo(800);
    }

    @Test
    void preparedCommandIsReadUnlessItsHeaderIsTruncated() {
        byte[] bytes = golden("prepared command");
        SessionCommand command = SessionCommand.fromBytes(bytes);
        assertThat(List.of(command.groupId(), command.sessionId(), command.sequence()))
                .containsExactly(GROUP, 5L, 1090L);
        assertThat(command.toBytes()).isEqualTo(bytes);
        for (int length = 0; length < bytes.length - TAIL.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> SessionCommand.fromBytes(truncated)).isInstanceOf(InvalidRequest.class);
        }
    }

    @Test
    void sessionTableMatchesItsGoldenBytesAndRejectsAPartialSession() throws Exception {
        SessionTable table = new SessionTable(new byte[0]);
        long index = 5;
        for (String entry : List.of("session open", "session open", "session command")) {
            table.replay(
                    EntryBlockBuilder.single(EntryKind.SESSION, golden(entry), index++, 1, UID), 1, Long.MAX_VALUE);
        }
        byte[] bytes = golden("session table");
        assertThat(encode(table)).isEqualTo(bytes);
        assertThat(encode(new SessionTable(bytes))).isEqualTo(bytes);
        for (int length = bytes.length / 2 + 1; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> new SessionTable(truncated)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void snapshotWithSessionsMatchesItsGoldenBytesAndRejectsTruncation(@TempDir Path directory) throws IOException {
        SnapshotHeader header =
                new SnapshotHeader(GROUP, UID, 9, 3, 8, 1, new MembershipEntry(4, 2, membership()), TAIL);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        new SnapshotWriter(out, header).finish();
        byte[] bytes = golden("snapshot");
        assertThat(out.toByteArray()).isEqualTo(bytes);
        assertThat(readSnapshot(directory, bytes)).isEqualTo(header);
        for (int length = 0; length < bytes.length; length++) {
            byte[] truncated = Arrays.copyOf(bytes, length);
            assertThatThrownBy(() -> readSnapshot(directory, truncated)).isInstanceOf(CorruptSnapshotException.class);
        }
    }

    @Test
    void keysBitsAndLimitsKeepTheirValues() {
        assertThat(List.of(
                        RecordKeys.settingsKey(7),
                        RecordKeys.sessionsKey(7),
                        RecordKeys.destroyedKey(7),
                        RecordKeys.cleanupKey(7),
                        RecordKeys.featuresKey("b")))
                .containsExactly("settings/7", "sessions/7", "destroyed/7", "cleanup/7", "features/b");
        assertThat(List.of(
                        GroupFeatures.SESSIONS, GroupFeatures.LEASES, GroupFeatures.WITNESSES, GroupFeatures.DESTROY))
                .containsExactly(256L, 512L, 1024L, 2048L);
        assertThat(List.of(Limits.MAX_SESSIONS, Limits.SESSION_WINDOW)).containsExactly(4096, 1024);
    }

    @Test
    void applicationVersionIsInTheUpperHalfOfTheFeatures() {
        assertThat(Handshake.groupFeatures(258)).isEqualTo(0x8000_0102_0cc4_cf00L);
        assertThat(Handshake.applicationVersion(0x8000_0102_ffff_ffffL)).isEqualTo(258);
    }

    @Test
    void failuresKeepTheirCodes() {
        assertThat(Stream.of(
                                new ResultUnavailable(""),
                                new SessionExpired(Outcome.UNKNOWN, ""),
                                new Unsupported(""),
                                new GroupDestroyed(Outcome.UNKNOWN, GROUP),
                                new MembershipChanged(Outcome.UNKNOWN, ""),
                                LookupFailed.remote(""),
                                new PayloadTooBig(""))
                        .map(failure -> ForwardedFailure.toResponse(1, failure).code()))
                .containsExactly(8, 9, 10, 11, 12, 13, 14);
    }

    private static void assertRejected(Format format, byte[] bytes) {
        assertThatThrownBy(() -> format.decoder.decode(bytes), "%s of %d bytes", format, bytes.length)
                .isInstanceOfAny(BadFrameException.class, CorruptRecordException.class);
    }

    private static byte[] golden(String name) {
        return Objects.requireNonNull(GOLDEN.get(name), name).clone();
    }

    /** Replica 3 is a leaving witness, which only its flag identifies. */
    private static Membership membership() {
        SortedMap<Long, Member> members = new TreeMap<>();
        members.put(1L, new Member("a", "a:1", UID, MemberRole.VOTER, MemberRole.VOTER));
        members.put(3L, new Member("c", "", 7, MemberRole.LEAVING, MemberRole.LEAVING, true));
        return Membership.of(members, new TreeSet<>(members.keySet()), 4)
                .withFeatures(new GroupFeatures(0xf00, 800, true));
    }

    private static Membership versioned() {
        return membership().withFeatures(new GroupFeatures(0x400f00, 800, true, Compression.NONE, 258));
    }

    private static byte[] encode(SessionTable table) throws Exception {
        ReplicaMachine machine = new ReplicaMachine(WitnessMachine.FACTORY.make(GROUP, 1), 0);
        machine.restoreSessions(table, 0);
        return machine.encodeSessions();
    }

    private static SnapshotHeader readSnapshot(Path directory, byte[] bytes) throws IOException {
        try (var file = FileSnapshotStorage.openFile(Files.write(directory.resolve("snapshot"), bytes))) {
            SnapshotReader reader = new SnapshotReader(file);
            reader.verify();
            return reader.header();
        }
    }

    private static Format call(String name, GroupCall<?> call, int tailBytes) {
        return new Format(
                "call " + name, call, () -> GroupCallCodec.encode(call), FeatureFormatsTest::decodeCall, tailBytes);
    }

    private static GroupCall<?> decodeCall(byte[] bytes) throws BadFrameException {
        PayloadReader body = new PayloadReader();
        body.wrap(new ByteView(bytes), 0, bytes.length);
        return GroupCallCodec.decode(body);
    }

    private static Format stored(String name, StoredRecord value, int tailBytes) {
        Decoder decoder = bytes -> {
            if (bytes.length >= 2 * Integer.BYTES) {
                CRC32C crc = new CRC32C();
                crc.update(bytes, 0, Integer.BYTES);
                crc.update(bytes, 2 * Integer.BYTES, bytes.length - 2 * Integer.BYTES);
                new ByteView(bytes).putInt(Integer.BYTES, (int) crc.getValue(), ByteOrder.LITTLE_ENDIAN);
            }
            return RecordCodec.decode(bytes, value.getClass());
        };
        return new Format("record " + name, value, () -> RecordCodec.encode(value), decoder, tailBytes);
    }

    private static Format host(String name, HostMessage message) {
        Decoder decoder = bytes -> {
            List<HostMessage> decoded = new ArrayList<>();
            ByteView frame = frameOf(bytes);
            HostCodec.decode(frame, 0, frame.capacity(), decoded::add);
            return decoded.get(0);
        };
        return new Format(
                "host " + name, message, () -> payload(FrameType.HOST, writer -> writer.add(message)), decoder, 0);
    }

    private static Format request(String name, HostRequest request, int tailBytes) {
        Decoder decoder = bytes -> {
            List<HostRequest> decoded = new ArrayList<>();
            ByteView frame = frameOf(bytes);
            RequestCodec.decodeRequests(frame, 0, frame.capacity(), decoded::add);
            if (decoded.get(0) instanceof HostRequest.Malformed call) {
                throw new BadFrameException(call.problem()); // refused, although the connection stays open
            }
            return decoded.get(0);
        };
        return new Format(
                "request " + name,
                request,
                () -> payload(FrameType.REQUEST, writer -> writer.add(request)),
                decoder,
                tailBytes);
    }

    private static Format response(String name, HostResponse response, int tailBytes) {
        Decoder decoder = bytes -> {
            List<HostResponse> decoded = new ArrayList<>();
            ByteView frame = frameOf(bytes);
            RequestCodec.decodeResponses(frame, 0, frame.capacity(), decoded::add);
            return decoded.get(0);
        };
        return new Format(
                "response " + name,
                response,
                () -> payload(FrameType.RESPONSE, writer -> writer.add(response)),
                decoder,
                tailBytes);
    }

    private static byte[] payload(FrameType type, Consumer<FrameWriter> content) {
        FrameWriter writer = new FrameWriter();
        writer.begin(type);
        content.accept(writer);
        byte[] frame = Frames.finish(writer);
        return Arrays.copyOfRange(frame, FrameCodec.HEADER_LENGTH, frame.length);
    }

    /** Puts one record behind an empty frame header, which the record decoders do not read. */
    private static ByteView frameOf(byte[] record) {
        ByteView frame = new ByteView(new byte[FrameCodec.HEADER_LENGTH + record.length]);
        frame.putBytes(FrameCodec.HEADER_LENGTH, record);
        if (record.length >= Integer.BYTES) {
            frame.putInt(FrameCodec.HEADER_LENGTH, record.length, ByteOrder.LITTLE_ENDIAN);
        }
        return frame;
    }
}
