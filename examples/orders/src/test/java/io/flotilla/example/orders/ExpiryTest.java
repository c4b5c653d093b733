package io.flotilla.example.orders;

import static io.flotilla.Blocking.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.EntityClient;
import io.flotilla.example.orders.Order.Get;
import io.flotilla.example.orders.Order.Place;
import io.flotilla.example.orders.Order.Status;
import io.flotilla.spring.FlotillaTest;
import io.flotilla.spring.TestClock;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

@Tag("long")
@FlotillaTest(properties = "orders.time-to-pay=5m")
class ExpiryTest {
    @Test
    void unpaidOrderExpires(@Autowired EntityClient<Order> orders, @Autowired TestClock clock)
            throws InterruptedException {
        await(orders.call("a", new Place("ada", "tea", 2)));
        clock.advance(Duration.ofMinutes(5));
        assertThat(await(orders.query("a", new Get())).status()).isEqualTo(Status.EXPIRED);
    }
}
