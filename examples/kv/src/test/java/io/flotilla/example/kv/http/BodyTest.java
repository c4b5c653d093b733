package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.api.Json;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BodyTest {
    @Test
    void textHasTheEscapesOfTheJsonWriterForEveryCharacter() {
        int[] codePoints = IntStream.rangeClosed(0, 0x10100)
                .filter(c -> Character.getType(c) != Character.SURROGATE)
                .toArray();
        String text = new String(codePoints, 0, codePoints.length);

        assertEncodes(text.getBytes(UTF_8), ValueEncoding.TEXT, Json.write(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"c285", "e280a8", "f09f9880", "f09f98", "f09f98808080", "8080808080", "eda080", "ff", "c2"})
    void sliceBoundaryDoesNotChangeTheEncoding(String hex) {
        byte[] sequence = HexFormat.of().parseHex(hex);
        for (int start = ValueEncoding.SLICE_BYTES - 8; start <= ValueEncoding.SLICE_BYTES; start++) {
            for (int tail = 0; tail < 2; tail++) {
                byte[] bytes = new byte[start + sequence.length + tail];
                System.arraycopy(sequence, 0, bytes, start, sequence.length);
                String json = Json.write(new String(bytes, UTF_8));

                assertEncodes(bytes, Json.isUtf8(bytes) ? ValueEncoding.TEXT : ValueEncoding.LOSSY_TEXT, json);
                assertEncodes(
                        bytes, ValueEncoding.BASE64, '"' + Base64.getEncoder().encodeToString(bytes) + '"');
            }
        }
    }

    @Test
    void emptyValueIsAnEmptyString() {
        assertEncodes(new byte[0], ValueEncoding.TEXT, "\"\"");
    }

    @Test
    void chunkIsEncodedOnlyAfterThePreviousOneIsWritten() {
        Queue<ChannelPromise> writes = new ArrayDeque<>();
        EmbeddedChannel channel = new EmbeddedChannel(
                new ChannelOutboundHandlerAdapter() {
                    @Override
                    public void write(ChannelHandlerContext ctx, Object chunk, ChannelPromise promise) {
                        assertThat(((ByteBuf) chunk).capacity()).isLessThan(64 << 10);
                        ((ByteBuf) chunk).release();
                        writes.add(promise);
                    }
                },
                new ChannelOutboundHandlerAdapter());
        Body body =
                new Body.Builder().add(new byte[1_000_000], ValueEncoding.TEXT).build();
        assertThat(body.length()).isEqualTo(6_000_000);
        assertThat(body.heapBytes()).isBetween(1_000_000L, 1_001_000L);

        ChannelFuture written = body.chunks().writeTo(channel.pipeline().lastContext());
        for (int i = 0; i < 3; i++) {
            channel.runPendingTasks();
            assertThat(writes).hasSize(1);
            writes.remove().setSuccess();
        }
        channel.runPendingTasks();
        IOException reset = new IOException("reset");
        writes.remove().setFailure(reset);
        channel.runPendingTasks();

        assertThat(written.cause()).isSameAs(reset);
        assertThat(writes).isEmpty();
    }

    private static void assertEncodes(byte[] bytes, ValueEncoding encoding, String expected) {
        Body body = new Body.Builder().add("\"").add(bytes, encoding).add("\"").build();
        assertThat(body.text()).isEqualTo(expected);
        assertThat(body.length()).isEqualTo(expected.getBytes(UTF_8).length);
    }
}
