package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Ends each call of a run at its own deadline, because the run's attempt has only the latest. Thread safe. */
final class RunDeadlines {
    private final RequestPort requests;
    private final Alarm alarm;

    // These two are guarded by this.
    private final TreeSet<JoinedCalls> byDueTime = new TreeSet<>(
            Comparator.<JoinedCalls>comparingLong(run -> run.dueNs).thenComparingLong(run -> run.number));
    private long lastNumber;

    RunDeadlines(RequestPort requests) {
        this.requests = requests;
        this.alarm = new Alarm(requests, this::onAlarm);
    }

    /** Adds a run that is not watched. Runs no callback. */
    void watch(JoinedCalls run, long dueNs) {
        synchronized (this) {
            if (!run.isFinished()) {
                run.dueNs = dueNs;
                run.number = ++lastNumber;
                byDueTime.add(run);
            }
        }
        armAlarm();
    }

    synchronized void remove(JoinedCalls run) {
        byDueTime.remove(run);
    }

    private void armAlarm() {
        long dueNs;
        synchronized (this) {
            if (byDueTime.isEmpty()) {
                return;
            }
            dueNs = byDueTime.first().dueNs;
        }
        alarm.ringBy(dueNs);
    }

    /** After a refusal, the attempts end their calls, and the next run sets the alarm again. */
    private void onAlarm(@Nullable FlotillaException refusal) {
        if (refusal != null) {
            return;
        }
        long nowNs = requests.nowNs();
        List<Runnable> late = new ArrayList<>();
        for (JoinedCalls run = takeDue(nowNs); run != null; run = takeDue(nowNs)) {
            late.addAll(run.takeLate(nowNs));
            watch(run, run.nextDueNs(nowNs));
        }
        armAlarm(); // first, because a callback may run on this thread, and never return
        late.forEach(requests::runCallback);
    }

    private synchronized @Nullable JoinedCalls takeDue(long nowNs) {
        return !byDueTime.isEmpty() && byDueTime.first().dueNs - nowNs <= 0 ? byDueTime.pollFirst() : null;
    }
}
