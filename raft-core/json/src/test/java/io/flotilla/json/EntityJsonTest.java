package io.flotilla.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.json.internal.EntityJson;
import io.flotilla.json.internal.RowJson;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.annotation.Hidden;

class EntityJsonTest {
    record Card(@Hidden String number) {}

    record Customer(List<Card> cards) {}

    record Price(
            Currency currency, ZonedDateTime at, Optional<Integer> discount, Map<String, Long> parts, double rate) {}

    record Charge(long cents, boolean taxed, @Nullable Long tip) {}

    record Clash(@StoredAs("b") int a, int b) {}

    enum Size {
        @StoredAs("S")
        SMALL
    }

    record Shirt(@StoredAs("sz") Size size) {}

    @Test
    void annotationOfJacksonIsRefusedOnlyForEntities() {
        assertThatThrownBy(() -> new RowJson<>(Customer.class)).hasMessageContainingAll("Card", "@Hidden", "no effect");
        assertThat(JsonCodecs.of(Card.class).encode(new Card("1")))
                .asString(UTF_8)
                .contains("number");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cents", "taxed"})
    void nullForAPrimitiveIsRefusedOnlyInACall(String field) {
        JsonCodec<Object> calls = EntityJson.requests("a call", List.of(Charge.class));
        String fields = "{\"" + field + "\":null}";

        assertThatThrownBy(() -> calls.decode(("{\"Charge\":" + fields + "}").getBytes(UTF_8)))
                .hasMessageContainingAll("/Charge/" + field, "cannot be null");
        assertThat(calls.decode("{\"Charge\":{\"tip\":null}}".getBytes(UTF_8))).isEqualTo(new Charge(0, false, null));
        assertThat(new RowJson<>(Charge.class).decode(fields.getBytes(UTF_8))).isEqualTo(new Charge(0, false, null));
    }

    @Test
    void answerHasAllFields() {
        JsonCodec<Object> codec = EntityJson.answers("a price", Price.class);
        Price price = new Price(
                Currency.getInstance("EUR"), ZonedDateTime.parse("2030-01-31T12:00Z"), Optional.empty(), Map.of(), 0);

        assertThat(codec.encode(price))
                .asString(UTF_8)
                .isEqualTo("{'at':'2030-01-31T12:00Z','currency':'EUR','discount':null,'parts':{},'rate':0.0}"
                        .replace('\'', '"'));
        assertThat(codec.decode(codec.encode(price))).isEqualTo(price);
    }

    @Test
    void storedNamesApplyToAllCodecsAndMustBeUnique() {
        assertThat(JsonCodecs.of(Shirt.class).encode(new Shirt(Size.SMALL)))
                .asString(UTF_8)
                .isEqualTo("{\"sz\":\"S\"}");
        assertThatThrownBy(() -> JsonCodecs.of(Clash.class)).hasMessageContaining("stored name b twice");
    }

    @Test
    void onlyAnEntitySkipsAByteOrderMark() {
        byte[] plain = "{\"Shirt\":{\"sz\":\"S\"}}\r\n".getBytes(UTF_8);
        byte[] marked = ("\uFEFF" + new String(plain, UTF_8)).getBytes(UTF_8);

        assertThat(EntityJson.requests("a call", List.of(Shirt.class)).decode(marked))
                .isEqualTo(new Shirt(Size.SMALL));
        assertThat(EntityJson.nameOfInput(marked)).isEqualTo("Shirt");
        assertThat(EntityJson.canonicalForm(marked)).isEqualTo(EntityJson.canonicalForm(plain));
        // Every replica decodes a state machine's command, also in a replay, so what is invalid must stay so.
        assertThatThrownBy(() -> JsonCodecs.of(Shirt.class).decode("\uFEFF{}".getBytes(UTF_8)))
                .isInstanceOf(JsonCodecException.class);
    }
}
