package io.flotilla.example.kv.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.testkit.AllocationMeter;
import io.flotilla.testkit.Damage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.UTFDataFormatException;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Tag;

/** A damaged backup is refused, in bounded memory. */
@Tag("long")
class BackupFuzzTest {
    /** The reader may allocate the largest value before it finds the end of the file. */
    private static final int VALUE_BYTES = 1 << 20;

    @FuzzTest
    void backup(byte[] mask) throws Exception {
        ByteArrayOutputStream valid = new ByteArrayOutputStream();
        BackupFile.Writer writer = new BackupFile.Writer(valid, "kv", 2, true);
        for (int ttlMs : new int[] {0, 1000}) {
            writer.beginGroup(9);
            writer.write(new KvPage(
                    List.of(new KvPage.Item(new byte[] {'k'}, new KvValue(new byte[3], 7, ttlMs))), false));
            writer.endGroup();
        }
        writer.end();
        byte[] bytes = Damage.apply(valid.toByteArray(), mask);
        AllocationMeter.bounded(VALUE_BYTES + bytes.length, 2, () -> {
            try (BackupFile file = new BackupFile(new ByteArrayInputStream(bytes))) {
                CRC32 crc = new CRC32();
                crc.update(bytes, 0, bytes.length - Integer.BYTES);
                assertThat(file.verify().checksum())
                        .isEqualTo(HexFormat.of().toHexDigits((int) crc.getValue()))
                        .isEqualTo(HexFormat.of().formatHex(bytes, bytes.length - Integer.BYTES, bytes.length));
            } catch (KvStoreException | UTFDataFormatException e) {
                assertThat(bytes).isNotEqualTo(valid.toByteArray());
            }
        });
    }
}
