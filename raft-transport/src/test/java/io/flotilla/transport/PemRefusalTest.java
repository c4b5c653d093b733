package io.flotilla.transport;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.spi.TransportException;
import io.flotilla.transport.internal.TlsCredentials;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PemRefusalTest {
    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    enum Mistake {
        EMPTY("is empty", text -> new byte[0]),
        UTF_16_WITH_MARK("is in UTF-16", text -> text.getBytes(UTF_16)),
        UTF_16_WITHOUT_MARK("is in UTF-16", text -> text.getBytes(UTF_16LE)),
        INDENTED("has indented lines", text -> text.indent(4).getBytes(UTF_8)),
        ONE_LINE("lacks line breaks", text -> text.replaceAll("\\R", " ").getBytes(UTF_8)),
        ESCAPED(
                "has the characters \\n",
                text -> text.replaceAll("\\R", "\\\\n").getBytes(UTF_8)),
        TRUNCATED("lacks the END line", text -> text.substring(0, 90).getBytes(UTF_8)),
        LINE_LOST("damaged", text -> text.replaceFirst("\\R.+", "").getBytes(UTF_8)),
        BASE64("is not PEM", text -> Base64.getEncoder().encode(text.getBytes(UTF_8))),
        OTHER_BLOCK(
                "only PUBLIC KEY",
                text -> text.replaceAll("CERTIFICATE|PRIVATE KEY", "PUBLIC KEY").getBytes(UTF_8));

        private final String cause;
        private final Function<String, byte[]> spoil;

        Mistake(String cause, Function<String, byte[]> spoil) {
            this.cause = cause;
            this.spoil = spoil;
        }
    }

    @ParameterizedTest
    @EnumSource
    void refusalNamesTheOneFileAndItsCause(Mistake mistake, @TempDir Path directory) throws Exception {
        NettyTransportConfig.TlsFiles files = requireNonNull(
                new Certificates(directory, "ca").host("tls", "a").tls());
        List<Path> all = List.of(files.ca(), files.certificate(), files.key());
        for (Path file : all) {
            String text = Files.readString(file);
            Files.write(file, mistake.spoil.apply(text));

            assertThatThrownBy(() -> TlsCredentials.read(files))
                    .isInstanceOf(TransportException.class)
                    .hasMessageContainingAll(file.toString(), mistake.cause)
                    .hasMessageNotContaining(text.lines().toList().get(1))
                    .hasMessageNotContainingAny(all.stream()
                            .filter(other -> !other.equals(file))
                            .map(Path::toString)
                            .toArray(String[]::new));
            Files.writeString(file, text);
        }
    }
}
