package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.testkit.AllocationMeter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * For any contents of a store, opening and reading it gives logs or a {@link LogDbException}. The test first corrects
 * the checksums, so that it reaches the code behind them.
 *
 * <p>{@link #dump} starts from whole stores. Its stored inputs are the golden store and variants that differ in one
 * field, so that the build covers every type of record. {@link #store} generates stores.
 */
@Tag("long")
class JournalFuzzTest {
    /** A value is copied once when its head is read, and once more with its blocks. */
    private static final int FACTOR = 64;

    private static final int MAX_ENTRIES = 12;
    private static final int MAX_VALUE = 2048;

    @FuzzTest
    void store(FuzzedDataProvider data) throws Exception {
        InMemoryOrderedStore store = new InMemoryOrderedStore();
        new JournalLogDb(store, Compactor.Effort.DEFAULT, () -> {}).close();
        int bytes = 0;
        for (int i = data.consumeInt(1, MAX_ENTRIES); i > 0 && data.remainingBytes() > 0; i--) {
            byte[] key = key(data);
            byte[] value = data.consumeBytes(data.consumeInt(0, MAX_VALUE));
            boolean repaired = data.consumeBoolean();
            if (repaired) {
                repair(key, value);
            }
            store.content().put(key, value);
            bytes += key.length + value.length;
        }
        Checksums.repairSum(store.content());
        logsOrARefusal(store, bytes);
    }

    /**
     * A dump of a store. Each value has the key's length (u8), the key, the value's length (u16) and the value.
     * Incomplete trailing bytes are ignored. Longer values, and thus chunks of several values, do not occur.
     */
    @FuzzTest
    void dump(byte[] bytes) throws Exception {
        logsOrARefusal(load(bytes), bytes.length);
    }

    /**
     * Were the golden input not the golden store, it would be refused at its first value, and nothing behind that be
     * tried.
     */
    @Test
    void theGoldenInputIsTheGoldenStore() throws Exception {
        InMemoryOrderedStore golden = new InMemoryOrderedStore();
        FormatFixture.write(golden, false);
        InMemoryOrderedStore input = load(stored("golden"));
        assertThat(input.content().keySet())
                .containsExactlyElementsOf(golden.content().keySet());
        golden.content()
                .forEach((key, value) -> assertThat(input.content().get(key)).isEqualTo(value));
        assertThat(open(input)).isEqualTo(3);
    }

    private static byte[] stored(String name) throws IOException {
        try (InputStream in = JournalFuzzTest.class.getResourceAsStream("JournalFuzzTestInputs/dump/" + name)) {
            assertThat(in).as(name).isNotNull();
            return in.readAllBytes();
        }
    }

    private static InMemoryOrderedStore load(byte[] dump) {
        InMemoryOrderedStore store = new InMemoryOrderedStore();
        ByteBuffer in = ByteBuffer.wrap(dump).order(ByteOrder.LITTLE_ENDIAN);
        while (in.remaining() >= Byte.BYTES + 1 + Short.BYTES) {
            byte[] key = new byte[Math.max(1, Math.min(in.get() & 0xFF, in.remaining() - Short.BYTES))];
            in.get(key);
            byte[] value = new byte[Math.min(in.getShort() & 0xFFFF, in.remaining())];
            in.get(value);
            repair(key, value);
            store.content().put(key, value);
        }
        Checksums.repairSum(store.content());
        return store;
    }

    private static void logsOrARefusal(InMemoryOrderedStore store, int bytes) throws Exception {
        try {
            AllocationMeter.bounded(bytes, FACTOR, () -> open(store));
        } catch (LogDbException e) {
            assertThat(e.getMessage()).contains("memory");
        }
    }

    /** Opens the store and reads all logs from their beginning; how many there are. */
    private static int open(InMemoryOrderedStore store) throws LogDbException {
        try (JournalLogDb opened = new JournalLogDb(store, Compactor.Effort.DEFAULT, () -> {})) {
            for (RecoveredLog log : opened.recovered()) {
                opened.read(log.key(), log.terms().firstIndex(), log.terms().lastIndex() + 1, MAX_VALUE);
            }
            return opened.recovered().size();
        }
    }

    private static byte[] key(FuzzedDataProvider data) {
        ByteView key = new ByteView(new byte[JournalLayout.MAX_KEY_LENGTH]);
        switch (data.consumeInt(0, 3)) {
            case 0 -> {
                JournalLayout.stateKey(key, data.consumeInt(1, 3), data.consumeInt(0, 2));
                return Arrays.copyOf(key.byteArray(), JournalLayout.STATE_KEY_LENGTH);
            }
            case 1 -> {
                JournalLayout.chunkKey(key, data.consumeInt(1, 8));
                return Arrays.copyOf(key.byteArray(), JournalLayout.CHUNK_KEY_LENGTH);
            }
            case 2 -> {
                byte[] name = data.consumeString(8).getBytes(StandardCharsets.UTF_8);
                byte[] whole = new byte[1 + name.length];
                whole[0] = JournalLayout.METADATA_KEY;
                System.arraycopy(name, 0, whole, 1, name.length);
                return whole;
            }
            default -> {
                byte[] any = data.consumeBytes(JournalLayout.MAX_KEY_LENGTH);
                return any.length == 0 ? new byte[] {1} : any;
            }
        }
    }

    /** Puts the checksum that the value should have, and whatever else keeps a chunk's records from being looked at. */
    private static void repair(byte[] key, byte[] value) {
        ByteView chunk = new ByteView(value);
        if (key[0] == JournalLayout.CHUNK_KEY
                && key.length >= JournalLayout.CHUNK_KEY_LENGTH
                && value.length >= JournalLayout.CHUNK_HEAD_LENGTH
                && chunk.getInt(0, LE) != JournalLayout.CONTINUATION_MAGIC) {
            long sequence = JournalLayout.sequenceOf(new ByteView(key).getLong(0, ByteOrder.BIG_ENDIAN));
            chunk.putInt(0, JournalLayout.CHUNK_MAGIC, LE);
            chunk.putInt(JournalLayout.CHUNK_VERSION, JournalLayout.VALUE_VERSION, LE);
            chunk.putLong(JournalLayout.CHUNK_SEQUENCE, sequence, LE);
        }
        Checksums.repair(key, value);
    }
}
