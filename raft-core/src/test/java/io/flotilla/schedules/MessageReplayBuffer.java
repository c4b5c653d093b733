package io.flotilla.schedules;

import io.flotilla.model.internal.Message;
import io.flotilla.testkit.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a sample of the messages sent. Any of them may be delivered again at any time, whatever the state of its
 * sender and receiver.
 */
final class MessageReplayBuffer {
    private static final int SIZE = 64;

    private final SeededRandom random;
    /** The percentage of messages that are kept. With a higher one, the replayed messages are more recent. */
    private final int keepPercent;

    private final List<Message> kept = new ArrayList<>();

    MessageReplayBuffer(SeededRandom random) {
        this.random = random;
        keepPercent = 1 + random.nextInt(20);
    }

    /** Keeps a message, at times, in place of another. */
    void offer(Message message) {
        if (!random.chance(keepPercent)) {
            return;
        }
        if (kept.size() < SIZE) {
            kept.add(message);
        } else {
            kept.set(random.nextInt(SIZE), message);
        }
    }

    /** One of those that are kept, which stays; null if there is none. */
    @Nullable
    Message any() {
        return kept.isEmpty() ? null : kept.get(random.nextInt(kept.size()));
    }
}
