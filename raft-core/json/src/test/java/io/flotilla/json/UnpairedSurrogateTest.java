package io.flotilla.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.json.internal.EntityJson;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A text that is cut in the middle of an emoji can be the key of a stored map. */
class UnpairedSurrogateTest {
    private static final char HIGH = 0xD83D;

    record Tags(Map<String, String> tags) {}

    @Test
    void storedKeyIsRead() {
        byte[] stored = json("{'tags':{'a~uD83D':'~uD83D','~~uD83D':'~~~ud83d~n'}}");

        assertThat(JsonCodecs.of(Tags.class).decode(stored).tags())
                .isEqualTo(Map.of("a" + HIGH, "" + HIGH, "\\" + "uD83D", "\\" + HIGH + "\n"));
    }

    @Test
    void spellingsOfSuchACommandShareTheirForm() {
        assertThat(EntityJson.canonicalForm(json("{'~uD83D':1,'b':2}")))
                .isEqualTo(EntityJson.canonicalForm(json("{'b':2, '~ud83d':1}")));
    }

    /** The codec never writes this, but another client may have committed it. */
    @Test
    void escapeWithADigitBeyondAsciiKeepsItsMeaning() {
        byte[] committed = json("{'tags':{'a':'~u004" + (char) 0x131 + "'}}");

        assertThat(JsonCodecs.of(Tags.class).decode(committed).tags()).isEqualTo(Map.of("a", "A"));
    }

    private static byte[] json(String text) {
        return text.replace('\'', '"').replace('~', '\\').getBytes(UTF_8);
    }
}
