package io.flotilla.example.chaos.coordination;

import io.flotilla.example.kv.api.WatchCursor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Every change that was acknowledged to a writer or delivered to a watcher. A watcher must have received all of them
 * that its cursor has passed, so a rescan cannot hide a missed event. Thread safe.
 */
final class ChangeLog {
    /** The cursors of a watch without a gap: from a scan to the last burst before the next scan. */
    record Span(WatchCursor after, WatchCursor through) {
        boolean contains(int group, long revision) {
            return after.positionOf(group) < revision && revision <= through.positionOf(group);
        }
    }

    private final Map<Change, List<String>> receivers = new HashMap<>();

    synchronized void acknowledged(Change change) {
        receivers.putIfAbsent(change, new ArrayList<>());
    }

    synchronized void delivered(Change change, String watcher) {
        receivers.computeIfAbsent(change, first -> new ArrayList<>()).add(watcher);
    }

    synchronized void check(String watcher, List<Span> spans, Findings findings) {
        receivers.forEach((change, watchers) -> {
            if (watchers.contains(watcher)) {
                return;
            }
            int group = change.group();
            if (spans.stream().anyMatch(span -> span.contains(group, change.revision()))) {
                findings.fail(watcher + " missed " + change + ", which was delivered to " + watchers);
            } else {
                findings.count(Findings.Counter.EVENTS_SKIPPED_BY_RESCANS);
            }
        });
    }
}
