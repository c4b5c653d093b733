package io.flotilla.example.chaos.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.entities.Entity;
import io.flotilla.entities.EntityClient;
import io.flotilla.example.chaos.service.ChaosEntities.Account;
import io.flotilla.example.chaos.service.ChaosEntities.Document;
import io.flotilla.example.chaos.service.ChaosEntities.Reminder;
import io.flotilla.example.chaos.service.ChaosEntities.Sleeper;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.Shards;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The calls of the run's shards, which have either {@link Reminders} or {@link ChaosEntities}. Thread safe. */
record ShardedKeys(Shards shards, boolean hasEntities) {
    static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final String REQUEST_ID = "first";
    private static final byte[] NOTHING = {};

    /** @param document null to delete it */
    CompletableFuture<?> put(String name, @Nullable String document) {
        return hasEntities
                ? client(Document.class).call(name, new Document.Put(document))
                : shards.propose(name.getBytes(UTF_8), document == null ? NOTHING : document.getBytes(UTF_8), TIMEOUT);
    }

    CompletableFuture<@Nullable String> get(String name) {
        return hasEntities
                ? client(Document.class).query(name, new Document.Get())
                : shards.read(name.getBytes(UTF_8), NOTHING, TIMEOUT)
                        .<@Nullable String>thenApply(found -> found == null ? null : new String(found, UTF_8));
    }

    /** Sets a reminder under its request id, and returns the answer. */
    CompletableFuture<String> setReminder(String key) {
        return hasEntities
                ? client(Reminder.class).call(idOf(key), REQUEST_ID, new Reminder.Set())
                : shards.propose(key.getBytes(UTF_8), REQUEST_ID, NOTHING, TIMEOUT)
                        .thenApply(result -> new String(Objects.requireNonNull(result.data()), UTF_8));
    }

    /** The answer that a reminder's stored state belongs to. */
    CompletableFuture<String> storedAnswer(String key) {
        return hasEntities
                ? client(Reminder.class).query(idOf(key), new Reminder.Token())
                : CompletableFuture.completedFuture(Reminders.SET);
    }

    /** Returns the number of hangs so far. Requires entities. */
    CompletableFuture<Integer> hang(String requestId, long untilMs) {
        return client(Sleeper.class).call("hung", requestId, new Sleeper.Hang(untilMs));
    }

    CompletableFuture<Long> coins(String account) {
        return hasEntities
                ? client(Account.class).query(idOf(account), new Account.Coins())
                : shards.read(account.getBytes(UTF_8), NOTHING, TIMEOUT).thenApply(Reminders::coinsOf);
    }

    /** Passes on the routing key and the history of each reminder in one page, and returns the next cursor. */
    byte @Nullable [] findReminders(String term, byte @Nullable [] from, BiConsumer<String, String> found) {
        if (hasEntities) {
            MatchPage<String> page = client(Reminder.class)
                    .search(term, Reminder.History.class)
                    .limit(Shards.MAX_PAGE_KEYS)
                    .after(from)
                    .run(new Reminder.History())
                    .join();
            page.matches().forEach(match -> found.accept(Reminders.PREFIX + match.keyText(), match.answer()));
            return page.next();
        }
        MatchPage<byte[]> page =
                shards.find(term, NOTHING, from, Shards.MAX_PAGE_KEYS, TIMEOUT).join();
        page.matches().forEach(match -> found.accept(match.keyText(), new String(match.answer(), UTF_8)));
        return page.next();
    }

    private <E extends Entity<?>> EntityClient<E> client(Class<E> kind) {
        return EntityClient.of(shards, kind).withTimeout(TIMEOUT);
    }

    private static String idOf(String key) {
        return key.substring(key.indexOf('/') + 1);
    }
}
