package io.flotilla.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.buffer.ByteView;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryCursor;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.PackedBlocks;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.testkit.AllocationMeter;
import io.flotilla.testkit.Damage;
import java.nio.ByteOrder;
import java.util.List;
import org.junit.jupiter.api.Tag;

/**
 * Whatever the bytes, and with a checksum that is right: a block whose entries can be walked, or
 * {@link CorruptBlockException}.
 */
@Tag("long")
class BlockFuzzTest {
    private static final long UID = 0x1122334455667788L;

    @FuzzTest
    void block(byte[] bytes) throws Exception {
        if (bytes.length >= EntryBlock.HEADER_LENGTH) {
            ByteView buffer = new ByteView(bytes);
            int claimed = buffer.getInt(EntryBlock.LENGTH_OFFSET, ByteOrder.LITTLE_ENDIAN);
            int length = claimed < EntryBlock.HEADER_LENGTH || claimed > bytes.length ? bytes.length : claimed;
            buffer.putInt(EntryBlock.CRC_OFFSET, EntryBlock.checksum(bytes, 0, length, UID), ByteOrder.LITTLE_ENDIAN);
        }
        try {
            AllocationMeter.bounded(bytes.length, 1, () -> walk(EntryBlock.parse(bytes, 0, bytes.length, UID)));
            AllocationMeter.bounded(
                    Lz4Blocks.MAX_ENTRIES_BYTES,
                    1,
                    () -> walk(EntryBlock.parse(bytes, 0, bytes.length, UID).decompress()));
        } catch (CorruptBlockException e) {
            assertThat(e.getMessage()).isNotEmpty();
        }
    }

    @FuzzTest
    void compressedBlock(byte[] mask) throws Exception {
        EntryBlock valid = EntryBlockBuilder.of(EntryKind.COMMAND, List.of(new byte[300], new byte[400]), 1, 1, UID)
                .compress(UID);
        block(Damage.apply(valid.bytes(), mask));
    }

    @FuzzTest
    void packedBlock(byte[] mask) throws Exception {
        RunCommands run = Runs.of(new byte[300], new byte[0], new byte[400]);
        PackedBlocks.Writer writer = PackedBlocks.Writer.of(run.count(), run.entriesLength(), true, -1);
        writer.add(run);
        EntryBlock valid = writer.finish(1, 1, UID);
        block(Damage.apply(valid.bytes(), mask));
        block(Damage.apply(valid.compress(UID).bytes(), mask));
    }

    private static void walk(EntryBlock block) {
        if (block.isCompressed()) {
            return; // decompression has its own allocation limit
        }
        EntryCursor cursor = new EntryCursor();
        cursor.wrap(block);
        long index = block.firstIndex();
        long payloads = 0;
        while (cursor.next()) {
            assertThat(cursor.index() == index++).isTrue();
            payloads += cursor.payloadLength();
        }
        assertThat(index - 1).isEqualTo(block.lastIndex());
        assertThat(payloads + (long) block.entryCount() * EntryBlock.ENTRY_HEADER_LENGTH + EntryBlock.HEADER_LENGTH)
                .isEqualTo(block.length());
    }
}
