package io.flotilla.example.ondisk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.Gson;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AttributeJsonTest {
    @Test
    void attributesRoundTrip() {
        RaftAttribute attribute = new RaftAttribute(-1, "\"näme\"", List.of(7, -7), Map.of("a", "b"), Long.MIN_VALUE);

        String json = new Gson().toJson(AttributeJson.write(attribute));

        assertThat(json).contains("\"AttrID\":18446744073709551615");
        assertThat(AttributeJson.read(json.getBytes(UTF_8))).isEqualTo(attribute);
    }

    @Test
    void missingOrNullFieldsAreEmpty() {
        RaftAttribute empty = new RaftAttribute(0, "", List.of(), Map.of(), 0);

        assertThat(AttributeJson.read("{}".getBytes(UTF_8))).isEqualTo(empty);
        assertThat(AttributeJson.read("{\"Ages\":null,\"Locations\":null}".getBytes(UTF_8)))
                .isEqualTo(empty);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ``                             | expected an object
            [1]                            | expected an object
            {"AttrID":                     | JSON
            {"AttrId":1}                   | "AttrId" is unknown
            {"AttrID":-1}                  | AttrID must be a whole number within 0..18446744073709551615, not -1
            {"AttrID":18446744073709551616}| AttrID must be a whole number
            {"AttrID":1.5}                 | AttrID must be a whole number
            {"AttrID":1e999999999}         | AttrID must be a whole number
            {"AttrID":"1"}                 | AttrID must be a whole number
            {"AttrName":1}                 | AttrName must be a string, not 1
            {"Ages":{}}                    | Ages must be an array of numbers
            {"Ages":[2147483648]}          | Ages must be a whole number within -2147483648..2147483647
            {"Ages":[null]}                | Ages must be a whole number
            {"Locations":[]}               | Locations must be an object of strings
            {"Locations":{"a":{}}}         | Locations must be a string""")
    void invalidAttributeIsRefusedWithAReason(String json, String words) {
        assertRefused(json, words);
    }

    @Test
    void deepNestingIsRefused() {
        assertRefused("{\"Ages\":" + "[".repeat(500_000), "Nesting limit");
    }

    private static void assertRefused(String json, String words) {
        assertThatThrownBy(() -> AttributeJson.read(json.getBytes(UTF_8)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("the body is not a valid JSON attribute: ")
                .hasMessageContaining(words);
    }
}
