package io.flotilla.example.kv.rpc;

import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.api.OpResult;
import io.flotilla.example.kv.api.ScanResult;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.store.Change;
import io.flotilla.example.kv.store.KvCommand;
import java.util.List;

/** Estimates the encoded size of replies. The estimate sizes a reply's buffer and its reserved memory. */
final class ReplySizes {
    /** The field headers, lengths, revision and TTL of one element of a list. */
    private static final int ELEMENT_BYTES = 48;

    private ReplySizes() {}

    static int of(List<OpResult> results) {
        int bytes = 0;
        for (OpResult result : results) {
            Failure failure = result.failure();
            bytes += ELEMENT_BYTES
                    + result.value().valueBytes()
                    + (failure == null ? 0 : failure.message().length());
        }
        return bytes;
    }

    static int of(ScanResult scanned) {
        String cursor = scanned.cursor();
        int itemBytes = scanned.page().items().stream()
                .mapToInt(item -> ELEMENT_BYTES + item.bytes())
                .sum();
        return itemBytes + KvCommand.MAX_KEY_BYTES + (cursor == null ? 0 : cursor.length());
    }

    static int of(Watch.Burst burst) {
        return burst.changes().stream().mapToInt(Change::bytes).sum()
                + burst.cursor().length();
    }
}
