package io.flotilla.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupCodec;
import io.flotilla.json.JsonCodecs;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionReader;
import io.flotilla.shards.Shards;
import io.flotilla.shards.TypedPartitionMachine;
import io.flotilla.shards.TypedShards;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.TestPropertySource;

/** The properties are those of a server, and one of them needs a variable that a test lacks. */
@Tag("slow")
@FlotillaTest(
        classes = InMemoryTest.Application.class,
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = {
            "flotilla.directory=target/development-data",
            "flotilla.id=${POD_NAME}",
            "flotilla.application-version=3"
        })
class InMemoryTest {
    private static final GroupCodec<String, String, String> CODEC =
            JsonCodecs.group(String.class, String.class, String.class);

    /** "remind" sets a timer, which sends "ring" to the key "bell", which emits an event. */
    static final class Reminders extends TypedPartitionMachine<String, String, String> {
        Reminders() {
            super(CODEC);
        }

        @Override
        protected String apply(String command, Partition key) {
            switch (command) {
                case "remind" -> key.setTimer("due", Duration.ofMinutes(30));
                case "ring" -> key.emit("rung".getBytes(UTF_8));
                case "claim" -> {
                    boolean isFree = key.get(new byte[0]) == null;
                    key.put(new byte[0], new byte[1]);
                    return isFree ? "first" : "taken";
                }
                default -> {}
            }
            return "version " + key.applicationVersion();
        }

        @Override
        public void onTimer(String name, Partition key) {
            send(key, "bell", "ring");
        }

        @Override
        protected String query(String query, PartitionReader key) {
            return query;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(FlotillaAutoConfiguration.class)
    static class Application {
        final List<String> events = new ArrayList<>();

        @Bean
        Reminders reminders() {
            return new Reminders();
        }

        @Bean
        EventSink sink() {
            return EventSink.forEach(event -> events.add(new String(event.payload(), UTF_8)));
        }
    }

    @Test
    void clockFiresTimersAndDeliversTheirMessagesAndEvents(
            @Autowired Shards shards, @Autowired TestClock clock, @Autowired Application application) {
        call(shards, "remind");

        clock.advance(Duration.ofMinutes(29));
        assertThat(application.events).isEmpty();
        clock.advance(Duration.ofMinutes(1));
        assertThat(application.events).containsExactly("rung");
    }

    @Test
    void contextHasTheVersionAndTheHealthOfAServerButNoDirectory(
            @Autowired Shards shards, @Autowired ApplicationContext context) {
        assertThat(call(shards, "other")).isEqualTo("version 3");
        assertThat(context.getBeanDefinitionNames())
                .contains("flotillaHealthIndicator", "flotillaLivenessHealthIndicator");
        assertThat(context.getBeansOfType(ClusterServer.class)).isEmpty();
        assertThat(Path.of("target/development-data")).doesNotExist();
    }

    @Test
    void serviceStartsEmpty(@Autowired Shards shards) {
        assertThat(List.of(call(shards, "claim"), call(shards, "claim"))).containsExactly("first", "taken");
    }

    @Nested
    @TestPropertySource(properties = "management.health.defaults.enabled=false")
    class SecondContext {
        @Test
        void hasItsOwnService(@Autowired Shards shards) {
            assertThat(call(shards, "claim")).isEqualTo("first");
        }

        @Test
        void followsTheSwitchOfAllHealthIndicators(@Autowired ApplicationContext context) {
            assertThat(context.getBeanDefinitionNames()).noneMatch(name -> name.endsWith("HealthIndicator"));
        }
    }

    private static String call(Shards shards, String command) {
        return TypedShards.of(shards, CODEC)
                .propose("key", command, Duration.ofSeconds(1))
                .join();
    }
}
