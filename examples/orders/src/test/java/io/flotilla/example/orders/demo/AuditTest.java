package io.flotilla.example.orders.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.Feed;
import io.flotilla.example.orders.Order.Place;
import io.flotilla.example.orders.Order.State;
import io.flotilla.example.orders.Order.Status;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Shows that each check of the demo can fail. */
class AuditTest {
    private static final long LATE_NS = DemoServer.TIME_TO_PAY.toNanos();
    private static final List<Customers.Purchase> UNPAID = List.of(new Customers.Purchase(
            "k", new Place("ada", "tea", 2), 0, new State(Status.UNPAID, "ada", "tea", 2, Instant.EPOCH), false));
    private static final Map<String, State> EXPIRED =
            Map.of("k", new State(Status.EXPIRED, "ada", "tea", 2, Instant.EPOCH));

    @Test
    void repeatedDeliveryIsNoFault() {
        assertThat(Audit.of(UNPAID, EXPIRED, feed(LATE_NS, "UNPAID", "EXPIRED", "UNPAID"), 0)
                        .isGood())
                .isTrue();
    }

    @Test
    void eachFaultIsCounted() {
        Audit audit = Audit.of(UNPAID, Map.of(), feed(LATE_NS - 1, "EXPIRED", "UNPAID"), -2);
        assertThat(audit).isEqualTo(new Audit(1, 0, 1, 1, 1, 2));
        assertThat(audit.json()).startsWith("{\"good\":false");
    }

    private static List<Feed.Delivery> feed(long timeNs, String... events) {
        return Stream.of(events)
                .map(event -> new Feed.Delivery(timeNs, "k " + event))
                .toList();
    }
}
