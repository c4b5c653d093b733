package io.flotilla.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompressionCheckTest {
    @Test
    void damageBeforeTheChecksumNeverChangesTheEntries() {
        EntryBlock plain = EntryBlockBuilder.of(EntryKind.COMMAND, List.of(new byte[300], new byte[400]), 1, 1, 7);
        assertThat(plain.compress(7).isCompressed()).isTrue();
        for (int i = 8 * EntryBlock.HEADER_LENGTH; i < 8 * plain.compress(7).length(); i++) {
            int bit = i;
            EntryBlock stored = Lz4Blocks.compress(plain, 7, bytes -> bytes[bit / 8] ^= (byte) (1 << (bit % 8)));
            assertThat(entries(stored.decompress())).isEqualTo(entries(plain));
        }
    }

    private static byte[] entries(EntryBlock block) {
        return Arrays.copyOfRange(
                block.bytes(), block.offset() + EntryBlock.HEADER_LENGTH, block.offset() + block.length());
    }
}
