package io.flotilla.logdb;

import io.flotilla.logdb.internal.NewEnvironment;
import io.flotilla.logdb.workload.BatchSeries;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs a saving process under strace, and returns its operations on the store's files. */
final class StoreTrace {
    /**
     * Everything by which a file can be changed, renamed or made durable; a change by a call that is not understood
     * here fails the test.
     */
    private static final String CALLS = "trace="
            + "openat,open,creat,close,dup,dup2,dup3,lseek,write,writev,pwrite64,pwritev,pwritev2,"
            + "fsync,fdatasync,sync_file_range,ftruncate,truncate,fallocate,unlink,unlinkat,rename,renameat,renameat2,"
            + "mmap,msync,sendfile,splice,copy_file_range,io_submit,io_uring_enter";

    private static final int LONGEST_STRING = 16 << 20;
    private static final Set<String> FILES = Set.of(
            "data.mdb",
            NewEnvironment.UNFINISHED,
            DiskWalFiles.NAMES.get(0),
            DiskWalFiles.NAMES.get(1),
            DiskWalFiles.UNFINISHED);
    private static final Pattern SAID = Pattern.compile("(saved|opened) (\\d+)\n?");

    private final Path store;
    /** A file that is open: its name, and how it was opened. */
    private record Open(String name, String flags) {}

    private final Map<Integer, Open> files = new HashMap<>();
    private final Map<Integer, Long> places = new HashMap<>();
    private final Map<Integer, Path> directories = new HashMap<>();
    private final List<StoreEvent> events = new ArrayList<>();

    private StoreTrace(Path store) {
        this.store = store;
    }

    /** Lets a process save a series up to batch {@code last}; the trace goes into {@code scratch}. */
    static List<StoreEvent> ofSeries(Path scratch, Path store, BatchSeries series, int last, int directCommits)
            throws IOException, InterruptedException {
        Path trace = scratch.resolve("trace");
        List<String> strace = List.of(
                "strace",
                "-f",
                "--seccomp-bpf",
                "-xx",
                "-s",
                Integer.toString(LONGEST_STRING),
                "-o",
                trace.toString(),
                "-e",
                "abbrev=none",
                "-e",
                CALLS);
        Process child = SeriesChild.start(strace, store, series, last, directCommits);
        try (BufferedReader lines = child.inputReader()) {
            lines.lines().forEach(line -> {});
        }
        if (child.waitFor() != 0) {
            throw new AssertionError("the process that saves failed with " + child.exitValue());
        }
        StoreTrace events = new StoreTrace(store);
        TracedCall.parse(Files.readAllLines(trace)).forEach(events::take);
        Files.delete(trace);
        return events.events;
    }

    private void take(TracedCall call) {
        switch (call.name()) {
            case "openat", "open", "creat" -> opened(call);
            case "close" -> closed(call);
            case "rename", "renameat", "renameat2" -> renamed(call);
            case "unlink", "unlinkat" -> deleted(call);
            case "lseek" -> places.put(call.descriptor(), call.result());
            case "pwrite64", "pwritev" -> written(call, () -> call.lastArgument());
            case "write", "writev" -> {
                said(call);
                written(call, () -> places.merge(call.descriptor(), call.result(), Long::sum) - call.result());
            }
            case "fsync", "fdatasync" -> flushed(call);
            case "mmap" -> mapped(call);
            default -> {
                if (call.strings().stream()
                        .anyMatch(bytes -> new String(bytes, java.nio.charset.StandardCharsets.UTF_8)
                                .startsWith(store.toString()))) {
                    throw unknown(call);
                }
                call.arguments().forEach(argument -> {
                    if (argument.matches("\\d+") && files.containsKey(Integer.valueOf(argument))) {
                        throw unknown(call);
                    }
                });
            }
        }
    }

    private void opened(TracedCall call) {
        if (call.result() < 0) {
            return;
        }
        int descriptor = (int) call.result();
        Path path = Path.of(call.text(0));
        if (isTraced(path)) {
            places.put(descriptor, 0L);
            events.add(new StoreEvent.Made(path.getFileName().toString()));
            files.put(descriptor, new Open(path.getFileName().toString(), String.join(" ", call.arguments())));
        } else if (store.startsWith(path)) {
            directories.put(descriptor, path);
        }
    }

    private void closed(TracedCall call) {
        files.remove(call.descriptor());
        directories.remove(call.descriptor());
    }

    private void renamed(TracedCall call) {
        Path from = Path.of(call.text(0));
        Path to = Path.of(call.text(1));
        if (call.result() == 0 && isTraced(to)) {
            events.add(new StoreEvent.Renamed(
                    from.getFileName().toString(), to.getFileName().toString()));
        }
    }

    private void deleted(TracedCall call) {
        Path path = Path.of(call.text(0));
        if (call.result() == 0 && isTraced(path)) {
            events.add(new StoreEvent.Deleted(path.getFileName().toString()));
        }
    }

    private boolean isTraced(Path path) {
        return store.equals(path.getParent())
                && FILES.contains(path.getFileName().toString());
    }

    private void written(TracedCall call, LongSupplier offset) {
        Open file = files.get(call.descriptor());
        if (file == null) {
            return;
        }
        byte[] bytes = call.joined();
        if (call.result() != bytes.length) {
            throw new AssertionError("a write of " + bytes.length + " bytes returned " + call.result());
        }
        events.add(new StoreEvent.Written(file.name, offset.getAsLong(), bytes, file.flags.contains("SYNC")));
    }

    private void said(TracedCall call) {
        Matcher said = SAID.matcher(call.descriptor() == 1 ? call.text(0) : "");
        if (said.matches()) {
            int number = Integer.parseInt(said.group(2));
            events.add(said.group(1).equals("saved") ? new StoreEvent.Said(number) : new StoreEvent.Opened(number));
        }
    }

    private void flushed(TracedCall call) {
        if (call.result() != 0) {
            throw new AssertionError("a flush failed: " + call.name());
        }
        Path directory = directories.get(call.descriptor());
        if (directory != null) {
            events.add(new StoreEvent.DirectoryFlushed(directory));
        } else if (files.containsKey(call.descriptor())) {
            events.add(new StoreEvent.Flushed(files.get(call.descriptor()).name));
        }
    }

    /** Writes through a memory map are invisible to strace, so the file must be mapped read-only. */
    private void mapped(TracedCall call) {
        List<String> arguments = call.arguments();
        boolean data = arguments.get(4).matches("\\d+") && files.containsKey(Integer.valueOf(arguments.get(4)));
        if (data && arguments.get(2).contains("PROT_WRITE") && arguments.get(3).contains("MAP_SHARED")) {
            throw unknown(call);
        }
    }

    private static AssertionError unknown(TracedCall call) {
        return new AssertionError(
                "the data file is changed in a way that images do not know: " + call.name() + " " + call.arguments());
    }
}
