package io.flotilla.example.kv.watch;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Finds the watchers that match a key, with one lookup per distinct length of prefix. Owned by the hub's thread. */
final class WatcherIndex {
    private final TreeMap<Integer, Map<ByteBuffer, Set<Watcher>>> byLength = new TreeMap<>();

    void add(Watcher watcher) {
        byte[] prefix = watcher.filter.prefix();
        byLength.computeIfAbsent(prefix.length, length -> new HashMap<>())
                .computeIfAbsent(ByteBuffer.wrap(prefix), key -> new LinkedHashSet<>())
                .add(watcher);
    }

    void remove(Watcher watcher) {
        byte[] prefix = watcher.filter.prefix();
        byLength.computeIfPresent(prefix.length, (length, byPrefix) -> {
            byPrefix.computeIfPresent(
                    ByteBuffer.wrap(prefix),
                    (key, watchers) -> watchers.remove(watcher) && watchers.isEmpty() ? null : watchers);
            return byPrefix.isEmpty() ? null : byPrefix;
        });
    }

    /** The action must not add or remove watchers. */
    void forEachMatch(byte[] key, Consumer<Watcher> action) {
        for (Map.Entry<Integer, Map<ByteBuffer, Set<Watcher>>> entry : byLength.entrySet()) {
            int length = entry.getKey();
            if (length > key.length) {
                return;
            }
            for (Watcher watcher : entry.getValue().getOrDefault(ByteBuffer.wrap(key, 0, length), Set.of())) {
                if (length == key.length || !watcher.filter.exact()) {
                    action.accept(watcher);
                }
            }
        }
    }
}
