package io.flotilla.example.benchmark;

import io.flotilla.example.infrastructure.Flags;
import io.flotilla.spi.LogDbException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Compares the cost of a log store commit with plain LMDB layouts. One thread writes batches, each durable before the
 * next. Building a batch is not timed, because the engine's step workers do that. The layouts alternate, so that noise
 * affects them equally. Prints one JSON line per layout and case.
 */
public final class SaveBench {
    private static final long TURN_MS = 250;

    private final SaveOptions options;

    private SaveBench(SaveOptions options) {
        this.options = options;
    }

    /** See {@link SaveOptions}. */
    public static void main(String[] arguments) throws LogDbException, IOException {
        SaveOptions options = Flags.parseOrExit(SaveOptions.class, SaveOptions::parse, arguments);
        new SaveBench(options).run();
    }

    private void run() throws LogDbException, IOException {
        for (int payload : options.payloads()) {
            for (int entries : options.entries()) {
                for (int groups : options.groups()) {
                    measure(groups, payload, entries);
                }
            }
        }
    }

    private void measure(int groups, int payload, int entries) throws LogDbException, IOException {
        List<SaveRun> runs = new ArrayList<>();
        try {
            for (String layout : options.layouts()) {
                SaveLoad load = new SaveLoad(groups, entries, payload, options.kept);
                runs.add(new SaveRun(layout, options.directory.resolve(layout), load, options.kept));
            }
            for (SaveRun run : runs) {
                run.warmUp(TimeUnit.SECONDS.toMillis(options.warmupSeconds));
            }
            for (long done = 0; done < TimeUnit.SECONDS.toMillis(options.seconds); done += TURN_MS) {
                for (SaveRun run : runs) {
                    run.measureSlice(TURN_MS);
                }
            }
            for (int i = 0; i < runs.size(); i++) {
                JsonLine line = new JsonLine()
                        .put("bench", "save")
                        .put("layout", options.layouts().get(i))
                        .put("groups", groups)
                        .put("entry_bytes", payload)
                        .put("batch", entries)
                        .put("keep", options.kept);
                runs.get(i).putInto(line, entries);
                System.out.println(line);
            }
        } finally {
            for (SaveRun run : runs) {
                run.close();
            }
        }
    }
}
