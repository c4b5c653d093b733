package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Traces the system calls that store a snapshot: a power failure must leave the whole file under its name, or no file.
 * The test is in this module because the tracing tools are.
 */
class SnapshotTraceTest {
    private static final Pattern CALL = Pattern.compile(
            "(write|fsync|fdatasync|rename)\\w*\\((?:\\d+<([^>]*)>|\"([^\"]*)\", \"([^\"]*)\").* = \\d+.*");

    @BeforeAll
    static void requireStrace() throws InterruptedException {
        Strace.require(SnapshotTraceTest.class);
    }

    @Test
    void dataThenNameThenDirectoryAreOnDiskBeforeItIsBelieved(@TempDir Path scratch) throws Exception {
        Path parent = scratch.toRealPath();
        Path trace = scratch.resolve("trace");
        List<String> strace = List.of(
                "strace",
                "-f",
                "-y",
                "-o",
                trace.toString(),
                "-e",
                "trace=write,fsync,fdatasync,rename,renameat,renameat2");
        Process child = SavingChild.start(
                strace, Keeper.class, parent.resolve("snapshots").toString());
        try (BufferedReader lines = child.inputReader()) {
            assertThat(lines.lines()).contains("kept");
        }
        assertThat(child.waitFor()).isZero();
        assertThat(steps(parent, Files.readAllLines(trace)))
                .containsExactly(
                        "flush .", // which names the directory of snapshots
                        "write snapshots/s.part",
                        "flush snapshots/s.part",
                        "rename snapshots/s.part snapshots/s",
                        "flush snapshots",
                        "kept");
    }

    private static List<String> steps(Path parent, List<String> trace) {
        List<String> steps = new ArrayList<>();
        for (String line : TracedCall.whole(trace)) {
            Matcher call = CALL.matcher(line.substring(line.indexOf(' ') + 1));
            if (line.contains("\"kept")) {
                steps.add("kept");
            } else if (call.matches() && call.group(3) != null) {
                steps.add("rename " + parent.relativize(Path.of(call.group(3))) + " "
                        + parent.relativize(Path.of(call.group(4))));
            } else if (call.matches() && (call.group(2) + "/").startsWith(parent + "/")) {
                String file = parent.relativize(Path.of(call.group(2))).toString();
                steps.add((call.group(1).equals("write") ? "write " : "flush ") + (file.isEmpty() ? "." : file));
            }
        }
        return steps;
    }

    /** The process. */
    static final class Keeper {
        private Keeper() {}

        public static void main(String[] arguments) throws IOException {
            try (NewFile file = new FileSnapshotStorage(Path.of(arguments[0])).create("s")) {
                file.write(new byte[100]);
                file.commit();
            }
            System.out.println("kept");
        }
    }
}
