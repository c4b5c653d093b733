package io.flotilla.model;

import static io.flotilla.model.DamagedBlocks.UID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The format of compressed entry blocks, and its handling of damage. */
class Lz4BlocksTest {
    /** Entry 5 of term 2, a command of 300 zeros: the header, the entry kind, then the LZ4 block. */
    private static final String GOLDEN = "01000100360000003101000001000000050000000000000002000000000000002b4e75f4"
            + "01" + "6f2c01000001000100ff14500000000000";

    private final EntryBlock plain = block(EntryKind.COMMAND, new byte[300]);
    private final EntryBlock compressed = plain.compress(UID);

    private static EntryBlock block(byte kind, byte[]... payloads) {
        return EntryBlockBuilder.of(kind, List.of(payloads), 5, 2, UID);
    }

    private static EntryBlock parse(byte[] bytes) {
        return EntryBlock.parse(bytes, 0, bytes.length, UID);
    }

    private static byte[] entries(EntryBlock block) {
        return Arrays.copyOfRange(block.decompress().bytes(), EntryBlock.HEADER_LENGTH, block.uncompressedLength());
    }

    @Test
    void goldenBytesAreReadAtAnOffsetAndWritten() {
        byte[] padded = HexFormat.of().parseHex("ff" + GOLDEN + "ff");
        assertThat(entries(EntryBlock.parse(padded, 1, padded.length - 1, UID))).isEqualTo(entries(plain));
        assertThat(HexFormat.of().formatHex(compressed.bytes())).isEqualTo(GOLDEN);
    }

    @Test
    void uncompressedBlockIsReusedOnce() {
        assertThat(compressed.decompress()).isSameAs(plain);
        assertThat(compressed.decompress()).isNotSameAs(plain);
        assertThat(entries(compressed)).isEqualTo(entries(plain));
    }

    @Test
    void theMiddleOfALargeBlockDecidesWhetherToCompressIt() {
        byte[] zeros = new byte[20_000];
        byte[] random = new byte[20_000];
        new Random(1).nextBytes(random);
        assertThat(block(EntryKind.COMMAND, random, zeros, zeros).compress(UID).isCompressed())
                .isTrue();
        assertThat(block(EntryKind.COMMAND, zeros, random, zeros).compress(UID).isCompressed())
                .isFalse();
    }

    @Test
    void everyBitFlipIsRejectedAndAValidChecksumCausesNoOtherException() {
        for (int bit = 0; bit < compressed.length() * Byte.SIZE; bit++) {
            byte[] bytes = compressed.bytes().clone();
            bytes[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
            assertThatThrownBy(() -> parse(bytes)).isInstanceOf(CorruptBlockException.class);
            try {
                assertThat(entries(DamagedBlocks.parseWithNewChecksum(bytes))).hasSameSizeAs(entries(plain));
            } catch (CorruptBlockException e) {
                assertThat(e.getMessage()).isNotEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {Integer.MIN_VALUE, -1, 0, Lz4Blocks.MAX_ENTRIES_BYTES + 1, Integer.MAX_VALUE})
    void impossibleLengthIsRejectedBeforeDecompression(int length) {
        assertThatThrownBy(() -> DamagedBlocks.withUncompressedLength(compressed, length))
                .isInstanceOf(CorruptBlockException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 304, 306, Lz4Blocks.MAX_ENTRIES_BYTES})
    void wrongLengthFailsDecompression(int length) {
        EntryBlock block = DamagedBlocks.withUncompressedLength(compressed, length);
        assertThatThrownBy(block::decompress).isInstanceOf(CorruptBlockException.class);
    }

    @ParameterizedTest
    @ValueSource(bytes = {EntryKind.COMMAND, EntryKind.TIMED_SESSION})
    void everySliceHasItsEntriesAndAValidChecksum(byte kind) {
        byte[] random = new byte[400];
        new Random(1).nextBytes(random);
        EntryBlock whole = block(kind, new byte[8], new byte[900], random, new byte[300]);
        EntryBlock stored = whole.compress(UID);
        assertThat(stored.isCompressed()).isTrue();
        assertThat(stored.slice(7, 8, UID).isCompressed()).isFalse();
        for (long low = 5; low < 9; low++) {
            for (long high = low + 1; high <= 9; high++) {
                EntryBlock slice = parse(stored.slice(low, high, UID).bytes());
                assertThat(slice.firstIndex()).isEqualTo(low);
                assertThat(slice.lastIndex()).isEqualTo(high - 1);
                assertThat(slice.kind()).isEqualTo(kind);
                assertThat(entries(slice)).isEqualTo(entries(whole.slice(low, high, UID)));
            }
        }
    }
}
