package io.flotilla.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class LogWriteTest {
    private static final ReplicaKey KEY = new ReplicaKey(3, 1);

    private static LogWrite beginBehind(long index, long term, long commitHint) {
        return new LogWrite(KEY, 7, 1, null, commitHint, List.of(), 0, new LogStart(index, term));
    }

    @Test
    void logIsResetOnlyAtACommittedEntry() {
        assertThat(beginBehind(9, 2, 9).start()).isEqualTo(new LogStart(9, 2));
        assertThatThrownBy(() -> beginBehind(9, 2, 8))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("[3:1]")
                .hasMessageContaining("after index 9");
        assertThatThrownBy(() -> beginBehind(0, 2, 9)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> beginBehind(9, 0, 9)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void logStartIsOptional() {
        assertThat(new LogWrite(KEY, 7, 1, null, 0, List.of(), 0).start()).isNull();
    }
}
