package io.flotilla.example.chaos.service;

import io.flotilla.example.chaos.Recorder;
import io.flotilla.example.chaos.Workload;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a restore has every write that was acknowledged before its backup began. Write-once keys are compared
 * directly. For each contended key, the backup joins the history as a read, which starts before the backup and returns
 * the restored value. The history is then not linearizable if that value was already overwritten.
 *
 * <p>Used by one thread at a time.
 */
final class RestoreCheck {
    /** Above the processes of the workload. */
    private static final int FIRST_PROCESS = 200;

    /** Reads from the restored cluster. */
    @FunctionalInterface
    interface Restored {
        /** Returns null if the key is absent. */
        @Nullable
        String get(String key) throws IOException;
    }

    private final Recorder recorder;
    private final Supplier<List<String>> acknowledged;
    private final List<String> contended = Workload.contendedKeys();
    /** The write-once keys that the backup must have. */
    private List<String> expected = List.of();

    private boolean reading;

    /** @param acknowledged returns the write-once keys that have been acknowledged so far */
    RestoreCheck(Recorder recorder, Supplier<List<String>> acknowledged) {
        this.recorder = recorder;
        this.acknowledged = acknowledged;
    }

    /** Whether a backup that began now would have to contain at least {@code count} write-once keys. */
    boolean wouldExpect(int count) {
        return acknowledged.get().size() >= count;
    }

    /** Call it just before each attempt of a backup. It replaces the previous attempt. */
    void backupBegins() {
        for (int i = 0; i < contended.size(); i++) {
            if (reading) {
                record(i, EventType.FAIL, null);
            }
            record(i, EventType.INVOKE, null);
        }
        reading = true;
        expected = acknowledged.get();
    }

    /**
     * Reads the restore of the last backup, and returns the number of write-once keys that it compared.
     *
     * @throws IOException if one is missing or wrong, or a key cannot be read
     */
    int verify(Restored restored) throws IOException {
        for (int i = 0; i < contended.size(); i++) {
            record(i, EventType.OK, restored.get(contended.get(i)));
        }
        reading = false;
        List<String> missing = new ArrayList<>();
        for (String key : expected) {
            if (!Workload.valueOf(key).equals(restored.get(key))) {
                missing.add(key);
            }
        }
        if (!missing.isEmpty()) {
            throw new IOException("the restore lacks " + missing.size() + " of " + expected.size()
                    + " writes that were acknowledged before the backup began, such as " + missing.get(0));
        }
        return expected.size();
    }

    private void record(int index, EventType type, @Nullable String value) {
        recorder.record(FIRST_PROCESS + index, type, Function.READ, contended.get(index), value);
    }
}
