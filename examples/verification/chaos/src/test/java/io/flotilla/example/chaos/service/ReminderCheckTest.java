package io.flotilla.example.chaos.service;

import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.flotilla.example.infrastructure.Feed;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows that each check of the reminders can fail. */
class ReminderCheckTest {
    private static final long DUE_NS = Reminders.delayOf("k").toNanos();

    private final ReminderCheck check = new ReminderCheck(Map.of("k", 0L));

    @ParameterizedTest
    @ValueSource(strings = {"set", "set fired set", "set fired fired"})
    void lostTimerOrRepetitionFails(String history) {
        assertThatIOException().isThrownBy(() -> check.checkStates(Map.of("k", history)));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 3})
    void lostOrRepeatedMessageFails(long coins) {
        assertThatIOException().isThrownBy(() -> ReminderCheck.checkBank(2, coins));
    }

    @Test
    void keyThatNoSearchFindsFails() {
        assertThatIOException().isThrownBy(() -> check.checkStates(Map.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "1 k set, 0, first deliveries",
        "2 k fired;1 k set, 0, first deliveries",
        "1 k set;1 k fired, 0, two events",
        "1 k set;2 k fired, 1, early"
    })
    void wrongFeedFails(String feed, long earlyNs, String message) {
        assertThatIOException()
                .isThrownBy(() -> check.checkEvents(feed(feed, earlyNs)))
                .withMessageContaining(message);
    }

    @Test
    void repeatedDeliveriesPass() {
        assertThatNoException().isThrownBy(() -> check.checkEvents(feed("1 k set;2 k fired;1 k set", 0)));
    }

    private static List<Feed.Delivery> feed(String deliveries, long earlyNs) {
        return Stream.of(deliveries.split(";", -1))
                .map(text -> new Feed.Delivery(DUE_NS - earlyNs, text))
                .toList();
    }
}
