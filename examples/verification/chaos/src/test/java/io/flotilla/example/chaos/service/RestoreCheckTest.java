package io.flotilla.example.chaos.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.flotilla.example.chaos.Recorder;
import io.flotilla.example.chaos.Workload;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import io.flotilla.history.HistoryReader;
import io.flotilla.history.LinearizabilityChecker;
import io.flotilla.history.MalformedHistoryException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows that the check of a restore can fail. */
class RestoreCheckTest {
    private static final String CONTENDED = Workload.contendedKeys().get(0);

    private final Path history;
    private final Recorder recorder;
    private final RestoreCheck check;
    private final List<String> acknowledged = new ArrayList<>();
    private final Map<String, String> restored = new HashMap<>();

    RestoreCheckTest(@TempDir Path directory) throws IOException {
        history = directory.resolve("history.jsonl");
        recorder = new Recorder(history);
        check = new RestoreCheck(recorder, () -> List.copyOf(acknowledged));
    }

    @AfterEach
    void closeHistory() throws IOException {
        recorder.close();
    }

    @Test
    void aRestoreMayLackWritesThatWereAcknowledgedAfterTheBackupBegan() throws Exception {
        acknowledged.add("before");
        write("old");
        check.backupBegins();
        acknowledged.add("after");
        write("new");
        restored.putAll(Map.of("before", Workload.valueOf("before"), CONTENDED, "old"));

        assertThat(check.verify(restored::get)).isEqualTo(1);
        assertThat(isLinearizable()).isTrue();
    }

    @Test
    void aMissingOrChangedWriteOnceKeyFails() {
        acknowledged.addAll(List.of("kept", "missing", "changed"));
        check.backupBegins();
        restored.putAll(Map.of("kept", Workload.valueOf("kept"), "changed", "another value"));

        assertThatIOException()
                .isThrownBy(() -> check.verify(restored::get))
                .withMessageContainingAll("lacks 2 of 3 writes", "such as missing");
    }

    @Test
    void aValueThatWasOverwrittenBeforeTheLastAttemptIsNotLinearizable() throws Exception {
        write("old");
        check.backupBegins();
        write("new");
        check.backupBegins();
        restored.put(CONTENDED, "old");

        check.verify(restored::get);

        assertThat(isLinearizable()).isFalse();
    }

    private void write(String value) {
        recorder.record(0, EventType.INVOKE, Function.WRITE, CONTENDED, value);
        recorder.record(0, EventType.OK, Function.WRITE, CONTENDED, value);
    }

    private boolean isLinearizable() throws IOException, MalformedHistoryException {
        recorder.close();
        try (InputStream in = Files.newInputStream(history)) {
            return new LinearizabilityChecker().check(HistoryReader.read(in)).explanation() == null;
        }
    }
}
