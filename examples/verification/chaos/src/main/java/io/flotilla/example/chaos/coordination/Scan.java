package io.flotilla.example.chaos.coordination;

import static java.util.Objects.requireNonNull;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.thrift.Page;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** All keys of the workload, and the cursor that follows them. */
record Scan(List<Change> items, String cursor) {
    private static final int PAGE_KEYS = 1_000;

    /** Reads each group linearizably. The cursor is empty if watches are unavailable. */
    static Scan read(KvClient client) {
        List<Change> items = new ArrayList<>();
        Page page = client.scan(Keys.PREFIX, new byte[0], PAGE_KEYS).join();
        String cursor = Objects.requireNonNullElse(page.getCursor(), "");
        while (true) {
            requireNonNull(page.getItems())
                    .forEach(item -> items.add(Change.of(item.getKey(), item.getValue(), item.getRevision())));
            if (!page.isSetNextAfter()) {
                return new Scan(items, cursor);
            }
            page = client.scan(Keys.PREFIX, page.getNextAfter(), PAGE_KEYS).join();
        }
    }
}
