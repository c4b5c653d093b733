package io.flotilla.example.chaos.service;

import io.flotilla.example.infrastructure.Feed;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The invariants of {@link Reminders}. Each method throws an {@link IOException} that names the first violation.
 *
 * @param startNs by key: the time before the first attempt of each acknowledged command
 */
record ReminderCheck(Map<String, Long> startNs) {
    private static final List<String> BOTH = List.of(Reminders.SET, Reminders.FIRED);

    /** @param found the history of each key that a search for its term has found */
    void checkStates(Map<String, String> found) throws IOException {
        for (String key : startNs.keySet()) {
            if (!String.join(" ", BOTH).equals(found.get(key))) {
                throw new IOException("a command and its timer must each apply once, but a search finds " + key
                        + " with: " + found.get(key));
            }
        }
    }

    /** Each reminder has paid one coin, acknowledged or not. */
    static void checkBank(int reminders, long coins) throws IOException {
        if (coins != reminders) {
            throw new IOException(
                    "the bank's total has changed: " + reminders + " coins were sent, and " + coins + " have arrived");
        }
    }

    /** @param feed each delivery has the event's id, its key and its payload */
    void checkEvents(List<Feed.Delivery> feed) throws IOException {
        Map<String, Set<String>> firstDeliveries = new HashMap<>();
        Map<String, String> eventsById = new HashMap<>();
        for (Feed.Delivery delivery : feed) {
            String[] words = delivery.text().split(" ", -1);
            String key = words[1];
            String event = key + " " + words[2];
            if (!event.equals(eventsById.computeIfAbsent(words[0], id -> event))) {
                throw new IOException("two events have the id " + words[0]);
            }
            Long beganNs = startNs.get(key);
            if (words[2].equals(Reminders.FIRED)
                    && beganNs != null
                    && delivery.timeNs() - beganNs < Reminders.delayOf(key).toNanos()) {
                throw new IOException("the timer of " + key + " has fired early");
            }
            firstDeliveries.computeIfAbsent(key, any -> new LinkedHashSet<>()).add(words[2]);
        }
        for (String key : startNs.keySet()) {
            List<String> events = List.copyOf(firstDeliveries.getOrDefault(key, Set.of()));
            if (!events.equals(BOTH)) {
                throw new IOException("the first deliveries of " + key + " are " + events + ", not " + BOTH);
            }
        }
    }
}
