package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.flotilla.spring.FlotillaTest;
import io.flotilla.spring.TestClock;
import java.time.Duration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.TestPropertySource;

/** Two contexts at once, with the properties of the server. Each starts with an empty sum. */
@FlotillaTest
class SpringServiceTest {
    @Test
    void sumExpiresAfterADay(@Autowired SpringService service, @Autowired TestClock clock) throws Exception {
        String first = service.add(1, 0);
        assertTrue(first.contains("\"total\":1.0"), first);

        clock.advance(Duration.ofDays(1));

        assertEquals(first, service.add(1, 0));
    }

    @Nested
    @TestPropertySource(properties = "context=second")
    class SecondContext {
        @Test
        void hasItsOwnSum(@Autowired SpringService service) throws Exception {
            String first = service.add(2, 0);
            assertTrue(first.contains("\"total\":2.0"), first);
        }
    }
}
