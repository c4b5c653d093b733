package io.flotilla.example.chaos.service;

import io.flotilla.example.infrastructure.Feed;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.Shards;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Sets {@link Reminders} under request ids, and checks their timers, events, terms and ids afterwards. Thread safe. */
public final class ReminderLoad implements AutoCloseable {
    private static final int MIN_REMINDERS = 20;
    private static final int AT_ONCE = 200;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final Duration ATTEMPT = Duration.ofSeconds(3);

    private final ServiceCluster cluster;
    private final Map<String, Long> acknowledged = new ConcurrentHashMap<>();
    /** By key: the first answer. */
    private final Map<String, String> answers = new ConcurrentHashMap<>();

    private final Thread thread = new Thread(this::run, "reminders");
    private volatile @Nullable HungKey hungKey;
    private volatile boolean closed;

    public ReminderLoad(ServiceCluster cluster) {
        this.cluster = cluster;
    }

    public void start() {
        thread.setDaemon(true);
        thread.start();
        if (cluster.store().keys().hasEntities()) {
            HungKey hung = new HungKey(cluster);
            hungKey = hung;
            hung.start();
        }
    }

    /** Stops the load, checks the cluster, and returns the number of reminders that it has checked. */
    public int finish() throws IOException, InterruptedException {
        HungKey hung = hungKey;
        if (hung != null) {
            hung.finish();
        }
        close();
        thread.join();
        ReminderCheck check = acknowledged();
        if (check.startNs().size() < MIN_REMINDERS) {
            throw new IOException("only " + check.startNs().size() + " reminders were acknowledged");
        }
        verify(cluster.store().keys(), check);
        check.checkEvents(Feed.beside(cluster.members().get(0).settingsFile()).read());
        return check.startNs().size();
    }

    @Override
    public void close() {
        closed = true;
        HungKey hung = hungKey;
        if (hung != null) {
            hung.close();
        }
    }

    /** The check of the reminders that are acknowledged by now. */
    ReminderCheck acknowledged() {
        return new ReminderCheck(Map.copyOf(acknowledged));
    }

    /**
     * Repeats every request, which its stored id must make harmless. A first search shows that none was lost, because
     * the repetition would hide that.
     */
    void verify(ShardedKeys shards, ReminderCheck check) throws IOException {
        List<String> keys = List.copyOf(check.startNs().keySet());
        try {
            Hosts.retry(() -> requireNone(shards.shards(), each -> each.timers() + each.events() + each.messages()));
            Map<String, String> found = findAll(shards);
            check.checkStates(found);
            ReminderCheck.checkBank(
                    found.size(),
                    Reminders.ACCOUNTS.stream()
                            .mapToLong(account ->
                                    Hosts.retry(() -> shards.coins(account).join()))
                            .sum());
            for (int first = 0; first < keys.size(); first += AT_ONCE) {
                List<String> some = keys.subList(first, Math.min(keys.size(), first + AT_ONCE));
                requireFirstAnswers(some, shards::storedAnswer);
                requireFirstAnswers(some, shards::setReminder);
            }
            check.checkStates(findAll(shards));
        } catch (CompletionException e) {
            throw new IOException("cannot check the reminders: " + e.getMessage(), e);
        }
    }

    /** An entity's answer is random, so a second run of its command would show here. */
    private void requireFirstAnswers(List<String> keys, Function<String, CompletableFuture<String>> call)
            throws IOException {
        List<String> found = Hosts.retry(() -> keys.stream().map(call).toList().stream()
                .map(CompletableFuture::join)
                .toList());
        for (int i = 0; i < keys.size(); i++) {
            if (!found.get(i).equals(answers.get(keys.get(i)))) {
                throw new IOException(
                        keys.get(i) + " has answered " + answers.get(keys.get(i)) + ", and now has " + found.get(i));
            }
        }
    }

    private void run() {
        for (int number = 0; !closed; number++) {
            String key = Reminders.PREFIX + number;
            long startNs = System.nanoTime();
            while (!closed && !attempt(key, startNs)) {
                LockSupport.parkNanos(PAUSE_NS);
            }
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private boolean attempt(String key, long startNs) {
        Lock unpaused = cluster.calls().readLock();
        unpaused.lock();
        try {
            answers.put(key, cluster.store().keys().setReminder(key).join());
            acknowledged.put(key, startNs);
            return true;
        } catch (CompletionException e) {
            return false;
        } finally {
            unpaused.unlock();
        }
    }

    /** Waits until no message is under way, because a quorum repair may lose or repeat one. */
    static void awaitMessages(Shards shards) {
        Hosts.retry(() -> requireNone(shards, each -> each.messages()));
    }

    private static ShardStatus requireNone(Shards shards, ToLongFunction<ShardStatus.Hidden> pending) {
        ShardStatus status = shards.status(ATTEMPT).join();
        if (!status.settled()
                || status.groups().stream()
                        .map(ShardStatus.Group::hidden)
                        .anyMatch(each -> each == null || pending.applyAsLong(each) > 0)) {
            throw new CompletionException("work is still pending: " + status, null);
        }
        return status;
    }

    private static Map<String, String> findAll(ShardedKeys shards) {
        Map<String, String> found = new HashMap<>();
        for (String term : Reminders.TERMS) {
            byte[] from = null;
            do {
                byte[] cursor = from;
                from = Hosts.retry(() -> Optional.ofNullable(shards.findReminders(
                                term,
                                cursor,
                                (key, history) -> found.merge(key, history, (first, second) -> "two matches"))))
                        .orElse(null);
            } while (from != null);
        }
        return found;
    }
}
