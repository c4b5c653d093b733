package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogFetchTest {
    private final LogFetch fetch = new LogFetch(7, 5, 1000, 256);
    private final LogFetch.Batch batch = new LogFetch.Batch(
            9, 7, 80, false, "a", List.of(new LogEntry(6, 2, LogEntry.Type.SESSION_COMMAND, new byte[] {8}, 3, 4)));

    @Test
    void valuesEncodeToTheirGoldenBytesAndBack() {
        assertThat(fetch.encode()).asHexString().isEqualTo("07000000000000000500000000000000E803000000010000");
        assertThat(batch.encode())
                .asHexString()
                .isEqualTo("0900000000000000070000000000000050000000000161"
                        + "06000000000000000200000000000000030000000000000004000000000000000100000008");
        assertThat(LogFetch.decode(fetch.encode())).isEqualTo(fetch);
        assertThat(fetch.decodeBatch(batch.encode())).usingRecursiveComparison().isEqualTo(batch);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 21, 22, 25, 58, 59, 61})
    void wrongLengthIsRejected(int length) {
        assertThatThrownBy(() -> LogFetch.decode(Arrays.copyOf(fetch.encode(), length)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
        assertThatThrownBy(() -> fetch.decodeBatch(Arrays.copyOf(batch.encode(), length)))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
    }
}
