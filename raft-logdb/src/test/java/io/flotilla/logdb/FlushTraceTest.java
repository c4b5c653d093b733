package io.flotilla.logdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.logdb.wal.WalStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses strace to check the system calls of a process that saves, and its reaction to a failed flush. */
@Tag("long")
class FlushTraceTest {
    private static final int BATCHES = 60;
    /** After how many commits a store has WAL files. */
    private static final int AT_ONCE = 1;

    private static final int NEVER = WalStore.Limits.NO_FILES.directCommits();

    private static final Pattern OPENED = Pattern.compile("openat\\(.*data\\.mdb\", (\\S+),? .*= (\\d+)");
    private static final Pattern COMMIT_FILE = Pattern.compile("openat\\(.*commits[01]\\.log\", O_RDWR\\S* .*= (\\d+)");
    private static final Pattern CALL = Pattern.compile("^\\d+ +(\\w+)\\((\\d+).*= (-?\\d+).*");

    @BeforeAll
    static void requireStrace() throws InterruptedException {
        Strace.require(FlushTraceTest.class);
    }

    @Test
    void betweenABatchAndItsAcknowledgementThePagesAreFlushedAndThenTheMetaPage(@TempDir Path directory)
            throws Exception {
        String steps = steps(directory, NEVER);

        // P pages written, F flushed, M meta page written and flushed, A acknowledged
        String afterOpening = steps.substring(steps.indexOf("A") - 3);
        assertThat(afterOpening).matches("(P+FMA){" + BATCHES + "}P*F?M?");
    }

    @Test
    void aSmallBatchCostsOneWriteAndOneFlush(@TempDir Path directory) throws Exception {
        String steps = steps(directory, AT_ONCE);

        // C a WAL file written
        assertThat(steps).matches(".*(CFA){" + BATCHES / 2 + "}");
    }

    /** The previous process may have been killed: its unflushed writes are visible but could still be lost. */
    @Test
    void existingStoreIsFlushedOnOpen(@TempDir Path directory) throws Exception {
        steps(directory, NEVER);
        assertThat(steps(directory, NEVER)).isEqualTo("F");
    }

    /** Returns the I/O steps of a process that saves up to batch {@link #BATCHES}. */
    private static String steps(Path directory, int directCommits) throws IOException, InterruptedException {
        Path trace = directory.resolve("trace");
        List<String> strace = List.of(
                "strace", "-f", "-o", trace.toString(), "-e", "trace=openat,write,writev,pwrite64,pwritev,fdatasync");
        run(strace, directory.resolve("store"), directCommits);
        List<String> lines = TracedCall.whole(Files.readAllLines(trace));
        int pages = descriptor(lines, "O_RDWR|O_CREAT");
        int meta = descriptor(lines, "O_WRONLY|O_DSYNC|O_CLOEXEC");
        // Before it is opened its descriptor's number may belong to another file, such as LMDB's library being
        // unpacked.
        int opened = 0;
        while (!OPENED.matcher(lines.get(opened)).find()) {
            opened++;
        }
        String thread = lines.get(opened).substring(0, lines.get(opened).indexOf(' ') + 1);
        StringBuilder steps = new StringBuilder();
        Set<Integer> commitFiles = new HashSet<>();
        for (String line : lines.subList(opened, lines.size())) {
            Matcher commitFile = COMMIT_FILE.matcher(line);
            if (commitFile.find()) {
                commitFiles.add(Integer.valueOf(commitFile.group(1)));
            }
            if (line.startsWith(thread)) {
                steps.append(step(line, pages, meta, commitFiles));
            }
        }
        return steps.toString();
    }

    @Test
    void aFlushThatFailsFencesTheStoreAndNothingIsAcknowledgedAfterIt(@TempDir Path directory) throws Exception {
        assertFences(directory.resolve("lmdb"), NEVER, "data.mdb");
        assertFences(directory.resolve("files"), AT_ONCE, "commits0.log");
    }

    private static void assertFences(Path store, int directCommits, String file) throws Exception {
        List<String> strace = List.of("strace", "-f", "-o", "/dev/null", "-e", "inject=fdatasync:error=EIO:when=20+");
        List<String> said = run(strace, store, directCommits);

        String last = said.get(said.size() - 1);
        assertThat(last).startsWith("FENCED").contains(file);
        int acknowledged = said.size() - 1;
        assertThat(acknowledged).isBetween(1, 19);
        assertThat(SavingChild.check(store, acknowledged)).isBetween((long) acknowledged, acknowledged + 1L);
    }

    private static List<String> run(List<String> strace, Path store, int directCommits)
            throws IOException, InterruptedException {
        Process child = SavingChild.start(
                strace,
                SavingChild.class,
                store.toString(),
                Integer.toString(BATCHES),
                Integer.toString(directCommits),
                SavingChild.AWAIT_WAL);
        try (BufferedReader lines = child.inputReader()) {
            return lines.lines().toList();
        } finally {
            child.waitFor();
        }
    }

    /** The descriptor that the data file was opened under with these flags. */
    private static int descriptor(List<String> lines, String flags) {
        for (String line : lines) {
            Matcher opened = OPENED.matcher(line);
            if (opened.find()
                    && opened.group(1).replace(",", "").replace(")", "").equals(flags)) {
                return Integer.parseInt(opened.group(2));
            }
        }
        throw new AssertionError("data.mdb was never opened with " + flags);
    }

    /** The letter of a call that has returned; empty for others. */
    private static String step(String line, int pages, int meta, Set<Integer> commitFiles) {
        if (line.contains("write(1, \"saved ")) {
            return "A";
        }
        Matcher call = CALL.matcher(line);
        if (!call.matches()) {
            return "";
        }
        if (call.group(1).equals("fdatasync")) {
            return call.group(3).equals("0") ? "F" : "";
        }
        int descriptor = Integer.parseInt(call.group(2));
        if (commitFiles.contains(descriptor)) {
            return "C";
        }
        if (descriptor == pages) {
            return "P";
        }
        return descriptor == meta ? "M" : "";
    }
}
