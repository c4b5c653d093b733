package io.flotilla.model.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LargeCommandTest {
    private static final long UID = 7;
    private static final byte[] PAYLOAD = {1, 2, 3, 4, 5};

    @Test
    void entriesHaveTheirGoldenBytes() {
        assertThat(new LargeCommand.Whole(EntryKind.SESSION, PAYLOAD, 2, 258).cut(2, 5, 3, UID))
                .map(block -> HexFormat.of().formatHex(block.bytes(), EntryBlock.HEADER_LENGTH, block.length()))
                .containsExactly(
                        "0a0000000402000000020000000304",
                        "0900000004010000000400000005",
                        "160000001b01020500000000000000050000000201000000000000");
    }

    @ParameterizedTest
    @CsvSource({"1, 0, -1, 1", "1, 0, 9, 17", "3, 27, -1, 3", "3, 27, 9, 19"})
    void joinedCommandEqualsTheOriginal(byte kind, int header, long timeMs, byte joinedKind) {
        for (int length = header + 1; length < header + 900; length += 50) {
            byte[] payload = new byte[length];
            Arrays.fill(payload, length / 2, length, (byte) length);
            List<EntryBlock> run = new LargeCommand.Whole(kind, payload, header, timeMs)
                    .cut(400, 5, 3, UID).stream()
                            .map(block -> block.compress(UID))
                            .map(block -> EntryBlock.parse(block.bytes(), 0, block.length(), UID))
                            .toList();

            EntryCursor entry = new EntryCursor();
            entry.wrap(join(run));
            assertThat(entry.next()).isTrue();
            byte[] content = new byte[entry.contentLength()];
            entry.buffer().getBytes(entry.payloadOffset(), content);

            assertThat(content).isEqualTo(payload);
            assertThat(entry.index()).isEqualTo(4 + run.size());
            assertThat(entry.kind()).isEqualTo(joinedKind);
            assertThat(entry.timestampMs()).isEqualTo(timeMs);
            assertThat(entry.next()).isFalse();
        }
    }

    @Test
    void missingSwappedAndForeignPartsAreCorrupt() {
        LargeCommand.Whole whole = new LargeCommand.Whole(EntryKind.COMMAND, PAYLOAD, 0, -1);
        List<EntryBlock> run = whole.cut(3, 5, 3, UID);
        EntryBlock ofOtherTerm = whole.cut(3, 5, 2, UID).get(0);
        EntryBlock withOtherOffset = whole.cut(4, 5, 3, UID).get(1);

        for (List<EntryBlock> broken : List.of(
                List.of(run.get(0), run.get(2)),
                List.of(run.get(1), run.get(0), run.get(2)),
                List.of(ofOtherTerm, run.get(1), run.get(2)),
                List.of(run.get(0), withOtherOffset, run.get(2)))) {
            assertThatThrownBy(() -> join(broken)).isInstanceOf(CorruptBlockException.class);
        }
    }

    @Test
    void arbitraryPayloadsAreCorrupt() {
        Random random = new Random(1);
        for (int length = 0; length < 64; length++) {
            byte[] junk = new byte[length];
            random.nextBytes(junk);
            List<EntryBlock> run = new LargeCommand.Whole(EntryKind.COMMAND, PAYLOAD, 0, -1).cut(5, 5, 3, UID);
            EntryBlock part = EntryBlockBuilder.single(EntryKind.PART, junk, 5, 3, UID);
            EntryBlock tail = EntryBlockBuilder.single(run.get(1).kind(), junk, 6, 3, UID);

            assertThatThrownBy(() -> join(List.of(part, run.get(1)))).isInstanceOf(CorruptBlockException.class);
            assertThatThrownBy(() -> join(List.of(run.get(0), tail))).isInstanceOf(CorruptBlockException.class);
        }
    }

    private static EntryBlock join(List<EntryBlock> run) {
        LargeCommand command = new LargeCommand(run.get(run.size() - 1));
        run.subList(0, run.size() - 1).forEach(command::add);
        return command.finish();
    }
}
