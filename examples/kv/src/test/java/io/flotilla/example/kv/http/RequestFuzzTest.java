package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.ConfigDocument;
import io.flotilla.example.kv.api.Json;
import io.flotilla.example.kv.api.StrictJson;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.testkit.AllocationMeter;
import io.flotilla.testkit.Damage;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;

/** Cursors and JSON bodies give a valid value or a 4xx error, in memory that is proportional to their size. */
@Tag("long")
class RequestFuzzTest {
    private static final int FACTOR = 1024;
    private static final PlacementConfig CONFIG = PlacementConfig.of(
            0,
            4,
            1,
            Map.of(
                    "n1",
                    new PlacementConfig.Host("n1:1", "", false),
                    "n2",
                    new PlacementConfig.Host("n2:1", "", false)));

    @FuzzTest
    void cursor(byte[] mask) throws Exception {
        byte[] bytes =
                Damage.apply(Base64.getUrlDecoder().decode(new WatchCursor(1, 0, new long[] {5, 300}).encode()), mask);
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length - Integer.BYTES);
        ByteBuffer.wrap(bytes).putInt(bytes.length - Integer.BYTES, (int) crc.getValue());
        for (String text :
                List.of(Base64.getUrlEncoder().withoutPadding().encodeToString(bytes), new String(mask, UTF_8))) {
            validOrRefused(bytes, () -> {
                WatchCursor cursor = WatchCursor.parse(text);
                assertThat(Arrays.stream(cursor.positions()).min().orElseThrow())
                        .isNotNegative();
                assertThat(text.length()).isLessThanOrEqualTo(WatchCursor.maxLength(cursor.positions().length));
            });
        }
    }

    @FuzzTest
    void operations(byte[] body) throws Exception {
        validOrRefused(body, () -> assertValid(BatchJson.parse(body)));
        validOrRefused(body, () -> assertValid(BatchJson.parseTxn(body).allOps()));
    }

    @FuzzTest
    void configuration(byte[] body) throws Exception {
        validOrRefused(body, () -> {
            PlacementConfig config = ConfigDocument.parse(StrictJson.parse(body), CONFIG);
            assertDoesNotThrow(() -> assertThat(
                            ConfigDocument.parse(StrictJson.parse(Json.bytes(ConfigDocument.fields(config))), CONFIG))
                    .isEqualTo(config));
        });
    }

    private static void assertValid(List<KvBatch.Op> ops) {
        assertThat(ops)
                .allMatch(op -> Json.text(op.key()) != null
                        && (op.ttlMs() == 0 || (op.ttlMs() > 0 && op.kind() == KvBatch.Kind.PUT)));
    }

    private static void validOrRefused(byte[] input, AllocationMeter.Decoding parse) throws Exception {
        try {
            AllocationMeter.bounded(input.length, FACTOR, parse);
        } catch (FlotillaException e) {
            assertThat(Failures.ofRead(e).status()).isBetween(400, 499);
        }
    }
}
