package io.flotilla.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.MessageKind;
import io.flotilla.spi.BadFrameException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kinds and messages belong together one to one, and none is forgotten by the codec. */
class MessageKindTest {
    private final AnyMessage any = new AnyMessage(1);

    @ParameterizedTest
    @EnumSource
    void kindMatchesItsCodeAndItsMessage(MessageKind kind) {
        assertThat(MessageKind.of(kind.code())).isEqualTo(kind);
        assertThat(any.ofKind(kind).kind()).isEqualTo(kind);
    }

    @Test
    void everyMessageHasAKindOfItsOwn() {
        assertThat(Arrays.stream(MessageKind.values())
                        .<Class<?>>map(kind -> any.ofKind(kind).getClass()))
                .containsExactlyInAnyOrderElementsOf(records(Message.class).toList());
    }

    /** Two of them, so that a length that is too short for the fields shows. */
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "REPLICATE")
    void messagesOfEveryKindRoundTrip(MessageKind kind) throws BadFrameException {
        List<Message> run = List.of(any.ofKind(kind), any.ofKind(kind));
        byte[] frame = Frames.of(FrameType.CONTROL, run);
        assertThat(frame).hasSize(FrameCodec.HEADER_LENGTH + RecordWalker.HEADER_LENGTH + 2 * kind.length());
        assertThat(Frames.decode(frame)).isEqualTo(run);
    }

    private static Stream<Class<?>> records(Class<?> type) {
        return type.isRecord()
                ? Stream.of(type)
                : Arrays.stream(type.getPermittedSubclasses()).flatMap(MessageKindTest::records);
    }
}
