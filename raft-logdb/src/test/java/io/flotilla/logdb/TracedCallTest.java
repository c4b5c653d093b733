package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TracedCallTest {
    @Test
    void reusedDescriptorIsOrderedAfterItsClose() {
        List<TracedCall> calls = TracedCall.parse(List.of(
                "17 close(30 <unfinished ...>",
                "18 openat(AT_FDCWD, \"\\x61\", O_RDWR) = 30",
                "17 <... close resumed>)             = 0",
                "18 fdatasync(30)                    = 0"));

        assertThat(calls).extracting(TracedCall::name).containsExactly("close", "openat", "fdatasync");
        assertThat(calls.get(0).descriptor()).isEqualTo(30);
    }
}
