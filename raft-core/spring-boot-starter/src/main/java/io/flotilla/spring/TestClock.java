package io.flotilla.spring;

import io.flotilla.shards.EventSink;
import io.flotilla.shards.InMemoryShards;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The time of a {@link FlotillaTest}. Timers, messages and events wait until the test calls this bean, and then run on
 * the calling thread. The date starts at 2020-01-01 in UTC; {@link InMemoryShards#setNow} changes it. Thread safe.
 */
public final class TestClock {
    private final InMemoryShards memory;
    private final @Nullable EventSink sink;

    TestClock(InMemoryShards memory, @Nullable EventSink sink) {
        this.memory = memory;
        this.sink = sink;
    }

    /**
     * {@linkplain #deliver Delivers} what is pending, lets the time pass, and delivers what the timers have sent.
     * Throws as {@link InMemoryShards#advance} and {@link #deliver} do.
     */
    public synchronized void advance(Duration time) {
        deliver();
        memory.advance(time);
        deliver();
    }

    /**
     * Delivers all messages, and all events to the {@link EventSink} bean, until none is left. No time passes. Without
     * such a bean, events wait for {@link InMemoryShards#takeEvents}. Throws as {@link InMemoryShards#deliverMessages}
     * and {@link InMemoryShards#deliverTo} do.
     *
     * @throws AssertionError if an entity's message or timer has thrown anything but {@code Rejected} or
     * {@code Unsupported}. It stays pending
     */
    public synchronized void deliver() {
        memory.deliverMessages();
        if (sink != null) {
            do {
                memory.deliverTo(sink);
            } while (memory.deliverMessages() > 0); // the sink's commands can send messages
        }
        List<AssertionError> failures = memory.takeFailures();
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
    }
}
