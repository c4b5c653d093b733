package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.buffer.ByteView;
import io.flotilla.model.Membership;
import io.flotilla.model.Runs;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.spi.BadFrameException;
import io.flotilla.testkit.AllocationMeter;
import io.flotilla.testkit.AllocationMeter.Decoding;
import io.flotilla.testkit.Damage;
import io.flotilla.testkit.TestFrames;
import java.io.ByteArrayOutputStream;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;

/**
 * For any bytes, a decoder returns a value that encodes to the same bytes, or throws its one exception. It allocates in
 * proportion to its input. The test first corrects the checksums, because a malicious sender can compute them too. The
 * build runs the stored inputs; {@code JAZZER_FUZZ=1 mvn … -Dtest=DecoderFuzzTest#messages verify} searches for new
 * ones.
 */
@Tag("long")
class DecoderFuzzTest {
    /** A message of a group is about four times as large on the heap as on the wire; a block is copied once. */
    private static final int FACTOR = 16;

    private static final int RECORD_CRC_OFFSET = 4;

    @FuzzTest
    void frame(byte[] bytes) throws Exception {
        ByteView buffer = new ByteView(bytes);
        badAtWorst(bytes, () -> FrameCodec.checkFrame(buffer, 0, bytes.length, new FrameChecksum()));
    }

    @FuzzTest
    void handshake(byte[] bytes) throws Exception {
        byte[] frame = frameOf(FrameType.HANDSHAKE, bytes);
        ByteView buffer = new ByteView(frame);
        badAtWorst(frame, () -> {
            Handshake read = HandshakeCodec.decode(buffer, 0, frame.length);
            byte[] again = HandshakeCodec.encode(read);
            assertThat(HandshakeCodec.decode(new ByteView(again), 0, again.length))
                    .isEqualTo(read);
        });
        badAtWorst(frame, () -> HandshakeCodec.decodeRefusal(buffer, 0, frame.length));
    }

    @FuzzTest
    void messages(byte[] bytes) throws Exception {
        DecoderFuzzTest.<Message>sameAgain(
                FrameType.MESSAGES,
                bytes,
                (from, sink) -> new MessageDecoder().decode(new ByteView(from), 0, from.length, sink::accept),
                FrameWriter::add,
                kind -> MessageKind.of(kind) != null);
    }

    @FuzzTest
    void requests(byte[] bytes) throws Exception {
        DecoderFuzzTest.<HostRequest>sameAgain(
                FrameType.REQUEST,
                bytes,
                (from, sink) -> RequestCodec.decodeRequests(new ByteView(from), 0, from.length, request -> {
                    // A call that cannot be decoded is only rejected, and has no encoding.
                    if (request instanceof HostRequest.Malformed malformed) {
                        assertThat(malformed.problem()).isNotEmpty();
                    } else {
                        sink.accept(request);
                    }
                }),
                FrameWriter::add,
                kind -> kind == 1 || kind == 2 || kind == 16);
    }

    @FuzzTest
    void responses(byte[] bytes) throws Exception {
        DecoderFuzzTest.<HostResponse>sameAgain(
                FrameType.RESPONSE,
                bytes,
                (from, sink) -> RequestCodec.decodeResponses(new ByteView(from), 0, from.length, sink),
                FrameWriter::add,
                kind -> (kind >= 1 && kind <= 3) || kind == 6);
    }

    @FuzzTest
    void runs(byte[] mask) throws Exception {
        FrameWriter writer = new FrameWriter();
        writer.begin(FrameType.REQUEST);
        writer.add(new HostRequest.ProposeRun(0, 1, 2, 3, Runs.of(new byte[3], new byte[0], new byte[9]), false));
        requests(damagedRecords(writer, mask));
        RunResults results = new RunResults(7, 1, 2);
        results.add(1, null);
        results.add(2, new byte[3]);
        writer.begin(FrameType.RESPONSE);
        writer.add(new HostResponse.RunOk(RunCodec.commandId(0, 1), results));
        responses(damagedRecords(writer, mask));
    }

    private static byte[] damagedRecords(FrameWriter writer, byte[] mask) {
        byte[] frame = Frames.finish(writer);
        return Damage.apply(Arrays.copyOfRange(frame, FrameCodec.HEADER_LENGTH, frame.length), mask);
    }

    @FuzzTest
    void hostMessages(byte[] bytes) throws Exception {
        DecoderFuzzTest.<HostMessage>sameAgain(
                FrameType.HOST,
                bytes,
                (from, sink) -> HostCodec.decode(new ByteView(from), 0, from.length, sink),
                FrameWriter::add,
                kind -> kind >= 1 && kind <= 3);
    }

    @FuzzTest
    void membership(byte[] bytes) throws Exception {
        badAtWorst(bytes, () -> {
            Membership read = MembershipCodec.decode(new ByteView(bytes), 0, bytes.length);
            byte[] again = MembershipCodec.encode(read);
            assertThat(MembershipCodec.decode(new ByteView(again), 0, again.length))
                    .isEqualTo(read);
        });
    }

    @FuzzTest
    void record(byte[] bytes) throws Exception {
        if (bytes.length >= RECORD_CRC_OFFSET + Integer.BYTES) {
            CRC32C crc = new CRC32C();
            crc.update(bytes, 0, RECORD_CRC_OFFSET);
            int rest = RECORD_CRC_OFFSET + Integer.BYTES;
            crc.update(bytes, rest, bytes.length - rest);
            new ByteView(bytes).putInt(RECORD_CRC_OFFSET, (int) crc.getValue(), ByteOrder.LITTLE_ENDIAN);
        }
        StoredRecord[] read = new StoredRecord[1];
        if (badAtWorst(bytes, () -> read[0] = RecordCodec.decode(bytes, StoredRecord.class))) {
            // Recursive, because equals compares a record's arrays by identity.
            assertThat(RecordCodec.decode(RecordCodec.encode(read[0]), StoredRecord.class))
                    .hasSameClassAs(read[0])
                    .usingRecursiveComparison()
                    .isEqualTo(read[0]);
        }
    }

    /** Takes apart a frame. */
    @FunctionalInterface
    private interface FrameDecoder<T> {
        void decode(byte[] frame, Consumer<T> sink) throws BadFrameException;
    }

    /**
     * Decodes and encodes again, which must give the same bytes, because a record has one encoding. Only the grouping
     * of messages into records may vary, and unknown kinds are skipped, so this compares bodies and kinds without the
     * records' lengths. For an invalid frame, it compares the part before the error.
     */
    private static <T> void sameAgain(
            FrameType type,
            byte[] payload,
            FrameDecoder<T> decoder,
            BiPredicate<FrameWriter, T> encoder,
            IntPredicate known)
            throws Exception {
        byte[] frame = frameOf(type, payload);
        List<T> read = new ArrayList<>();
        boolean whole = badAtWorst(frame, () -> {
            read.clear();
            decoder.decode(frame, read::add);
        });
        FrameWriter writer = new FrameWriter();
        writer.begin(type);
        for (T one : read) {
            assertThat(encoder.test(writer, one)).isTrue();
        }
        byte[] again = Frames.finish(writer);
        byte[] written = bodies(again, known);
        byte[] given = bodies(frame, known);
        assertThat(whole ? given : Arrays.copyOf(given, Math.min(given.length, written.length)))
                .isEqualTo(written);
        List<T> second = new ArrayList<>();
        decoder.decode(again, second::add);
        assertThat(second).hasSameSizeAs(read);
    }

    /**
     * The bodies of all records of known kind, one behind the other, as far as the frame is good; a new kind before the
     * first of it.
     */
    private static byte[] bodies(byte[] frame, IntPredicate known) {
        ByteArrayOutputStream bodies = new ByteArrayOutputStream();
        RecordWalker records = new RecordWalker();
        int kind = -1;
        try {
            records.wrapFrame(new ByteView(frame), 0, frame.length);
            while (records.next()) {
                if (known.test(records.kind())) {
                    if (records.kind() != kind) {
                        kind = records.kind();
                        bodies.write(kind);
                    }
                    bodies.write(frame, records.bodyOffset(), records.bodyLength());
                }
            }
        } catch (BadFrameException e) {
            assertThat(e.getMessage()).isNotEmpty();
        }
        return bodies.toByteArray();
    }

    private static byte[] frameOf(FrameType type, byte[] payload) {
        int length = Math.min(payload.length, type.maxBytes() - FrameCodec.HEADER_LENGTH);
        return TestFrames.frame(type, Arrays.copyOf(payload, length));
    }

    /** True if the input was good. */
    private static boolean badAtWorst(byte[] input, Decoding decoding) throws Exception {
        try {
            AllocationMeter.bounded(input.length, FACTOR, decoding);
            return true;
        } catch (BadFrameException | CorruptRecordException e) {
            assertThat(e.getMessage()).isNotEmpty();
            return false;
        }
    }
}
