package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogFetchTest {
    private final LogFetch fetch = new LogFetch(7, LogPosition.ofIndex(5), 1000, 256);
    private final LogFetch.Batch batch = new LogFetch.Batch(
            9,
            LogPosition.ofIndex(7),
            80,
            LogFetch.Gap.NONE,
            "a",
            List.of(new LogEntry(6, 2, LogEntry.Type.COMMAND, new byte[] {8}, 3, 4, LogPosition.ofIndex(7))));

    @Test
    void valuesEncodeToTheirGoldenBytesAndBack() {
        assertThat(fetch.encode())
                .asHexString()
                .isEqualTo("00".repeat(16) + "07000000000000000500000000000000E803000000010000");
        assertThat(fetch.encodeBatch(batch))
                .asHexString()
                .isEqualTo("00".repeat(16) + "0900000000000000070000000000000050000000000161"
                        + "06000000000000000200000000000000030000000000000004000000000000000100000008");
        assertThat(LogFetch.decode(fetch.encode())).isEqualTo(fetch);
        assertThat(fetch.decodeBatch(fetch.encodeBatch(batch)))
                .usingRecursiveComparison()
                .isEqualTo(batch);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 24, 37, 38, 41, 74, 75, 77})
    void wrongLengthIsRejected(int length) {
        assertThatThrownBy(() -> LogFetch.decode(Arrays.copyOf(fetch.encode(), length)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
        assertThatThrownBy(() -> fetch.decodeBatch(Arrays.copyOf(fetch.encodeBatch(batch), length)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
    }

    @Test
    void positionsPutTheirHistoryFirst() {
        LogFetch named = new LogFetch(7, new LogPosition(5, 10, 11), 1000, 256);
        var replaced = new LogFetch.Batch(9, new LogPosition(5, 12, 13), 0, LogFetch.Gap.REPLACED, "", List.of());

        assertThat(named.encode())
                .asHexString()
                .isEqualTo("0A000000000000000B00000000000000" + "07000000000000000500000000000000E803000000010000");
        assertThat(named.encodeBatch(replaced))
                .asHexString()
                .isEqualTo("0C000000000000000D00000000000000" + "09000000000000000500000000000000000000000200");
        assertThat(LogFetch.decode(named.encode())).isEqualTo(named);
        assertThat(named.decodeBatch(named.encodeBatch(replaced))).isEqualTo(replaced);
    }

    @Test
    void storedPositionHasItsGoldenBytes() {
        LogPosition position = new LogPosition(5, 10, 11);

        assertThat(position.toBytes()).asHexString().isEqualTo("010000000000000005000000000000000A000000000000000B");
        assertThat(LogPosition.fromBytes(position.toBytes())).isEqualTo(position);
        assertThatThrownBy(() -> LogPosition.fromBytes(new byte[Long.BYTES]))
                .isInstanceOf(FlotillaException.InvalidRequest.class)
                .hasMessageContaining("ofIndex");
    }
}
