package io.flotilla.example.orders;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.entities.Command;
import io.flotilla.entities.Context;
import io.flotilla.entities.Emits;
import io.flotilla.entities.Entity;
import io.flotilla.entities.Event;
import io.flotilla.entities.Kind;
import io.flotilla.shards.InMemoryShards;
import io.flotilla.spring.FlotillaTest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import tools.jackson.databind.json.JsonMapper;

/** Spring Boot 4's mapper refuses a missing primitive. This module has that version, and the starter's tests do not. */
@Tag("long")
@FlotillaTest(
        classes = {BootMapperTest.Blank.class, JacksonAutoConfiguration.class},
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = "spring.config.name=none")
class BootMapperTest {
    record Fields(
            int count,
            double share,
            boolean open,
            @Nullable String note,
            String text,
            List<String> list,
            Map<String, Long> map)
            implements Event {}

    private static final Fields EMPTY = new Fields(0, 0, false, null, "", List.of(), Map.of());

    @Kind("blank")
    @Emits(Fields.class)
    static class Blank extends Entity<Fields> {
        record Clear() implements Command<Fields> {}

        Fields on(Clear clear, Context<Fields> blank) {
            blank.emit(EMPTY);
            return EMPTY;
        }
    }

    @Test
    void mapperReadsAnswersAndEventsWithEmptyFields(@Autowired InMemoryShards memory, @Autowired JsonMapper mapper) {
        byte[] answer = memory.shards()
                .propose("blank/a".getBytes(UTF_8), "{\"Clear\":{}}".getBytes(UTF_8), Duration.ofSeconds(1))
                .join()
                .data();

        assertThat(mapper.readValue(answer, Fields.class)).isEqualTo(EMPTY);
        assertThat(memory.takeEvents())
                .map(event -> mapper.readValue(event.payload(), Fields.class))
                .containsExactly(EMPTY);
    }
}
