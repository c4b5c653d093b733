package io.flotilla.example.chaos.coordination;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.api.WatchCursor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** One watcher's copy of the store. It checks each burst of events that it applies. Thread safe. */
final class WatchedCopy {
    private final String name;
    private final ChangeLog log;
    private final Findings findings;
    private final Map<String, Change> items = new HashMap<>();
    private final List<ChangeLog.Span> spans = new ArrayList<>();
    private String cursor = "";
    private boolean rescansAllowed = true;
    private boolean anyEvent;

    WatchedCopy(String name, ChangeLog log, Findings findings) {
        this.name = name;
        this.log = log;
        this.findings = findings;
    }

    String name() {
        return name;
    }

    /** Empty while the copy needs a scan. */
    synchronized String cursor() {
        return cursor;
    }

    synchronized void load(Scan scan) {
        items.clear();
        scan.items().forEach(item -> items.put(item.key(), item));
        cursor = scan.cursor();
        WatchCursor start = WatchCursor.parse(cursor);
        spans.add(new ChangeLog.Span(start, start));
    }

    synchronized void onHistoryGone() {
        cursor = "";
        findings.count(Findings.Counter.RESCANS);
        if (!rescansAllowed) {
            findings.fail(name + " got 410 although it had caught up after the last fault");
        }
    }

    /** From now on, only events may change the copy, so that the final comparison tests them. */
    synchronized void forbidRescans() {
        rescansAllowed = false;
    }

    synchronized void apply(List<Change> burst, String nextCursor) {
        ChangeLog.Span span = spans.remove(spans.size() - 1);
        WatchCursor next = WatchCursor.parse(nextCursor);
        checkOrder(burst, new ChangeLog.Span(span.through(), next));
        checkWholeTransfers(burst);
        burst.forEach(this::applyEvent);
        spans.add(new ChangeLog.Span(span.after(), next));
        cursor = nextCursor;
    }

    private void checkOrder(List<Change> burst, ChangeLog.Span step) {
        for (int group = 0; group < Deployment.GROUPS; group++) {
            if (step.through().positionOf(group) < step.after().positionOf(group)) {
                findings.fail("the cursor of " + name + " went back in group " + group);
            }
        }
        long[] latest = new long[Deployment.GROUPS];
        Set<Change> seen = new HashSet<>();
        for (Change event : burst) {
            int group = event.group();
            if (!seen.add(event) || event.revision() < latest[group] || !step.contains(group, event.revision())) {
                findings.fail(name + " got a duplicate or reordered event: " + event + ", between the cursors at "
                        + step.after().positionOf(group) + " and "
                        + step.through().positionOf(group));
            }
            latest[group] = event.revision();
        }
    }

    private void checkWholeTransfers(List<Change> burst) {
        Map<String, List<Change>> transfers = new HashMap<>();
        for (Change event : burst) {
            if (Keys.isAccount(event.key())) {
                transfers
                        .computeIfAbsent(event.group() + "/" + event.revision(), id -> new ArrayList<>())
                        .add(event);
            }
        }
        transfers.values().stream()
                .filter(events -> events.size() != 2)
                .forEach(events -> findings.fail(name + " got a split transaction: " + events));
    }

    private void applyEvent(Change event) {
        anyEvent = true;
        findings.count(Findings.Counter.EVENTS);
        log.delivered(event, name);
        Change previous = items.get(event.key());
        if (previous != null && previous.revision() >= event.revision()) {
            return; // a scan may include changes that follow its cursor
        }
        if (previous != null
                && Keys.isAccount(event.key())
                && Account.parse(event.value()).version()
                        != Account.parse(previous.value()).version() + 1) {
            findings.fail(name + " got versions that are not consecutive: " + previous + ", then " + event);
        }
        if (event.value() == null) {
            items.remove(event.key());
        } else {
            items.put(event.key(), event);
        }
    }

    /** Whether the copy includes all changes up to a cursor. */
    synchronized boolean hasReached(String target) {
        return !cursor.isEmpty()
                && IntStream.range(0, Deployment.GROUPS)
                        .allMatch(group -> WatchCursor.parse(cursor).positionOf(group)
                                >= WatchCursor.parse(target).positionOf(group));
    }

    /** Returns the items that only the copy or only the store has. */
    synchronized Set<Change> differenceFrom(List<Change> store) {
        Set<Change> difference = new HashSet<>(items.values());
        for (Change item : store) {
            if (!difference.remove(item)) {
                difference.add(item);
            }
        }
        return difference;
    }

    synchronized void check(List<Change> store) {
        if (!anyEvent) {
            findings.fail(name + " received no event");
        }
        Set<Change> difference = differenceFrom(store);
        if (!difference.isEmpty()) {
            findings.fail("the copy of " + name + " differs from the store in " + difference);
        }
        log.check(name, spans, findings);
    }
}
