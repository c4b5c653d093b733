package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.flotilla.example.kv.api.HistoryGoneException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decodes requests within the limits, which have room only for the cursors of this cluster. A watch that exceeds them
 * with a longer cursor, as after a restore into fewer groups, fails with {@link HistoryGoneException}.
 */
final class RequestDecoder extends HttpRequestDecoder {
    private static final int CHUNK_BYTES = 64 * 1024;

    /** The start of a cursor: URL-safe base64 whose first byte is the version 1. */
    private static final String CURSOR = "(A[Q-Za-f][\\w-]*)";

    private static final Pattern IN_LINE =
            Pattern.compile("\\AGET " + EventStream.PATH + "\\?(?:\\S*&)?cursor=" + CURSOR);
    private static final Pattern IN_HEADER = Pattern.compile("(?m)^(?i:last-event-id): *" + CURSOR);

    /** No cursor of this cluster is longer; see {@link HttpLimits#withCursorBytes}. */
    private final int maxCursorBytes;

    RequestDecoder(HttpLimits limits) {
        super(new HttpDecoderConfig()
                .setMaxInitialLineLength(limits.lineBytes())
                .setMaxHeaderSize(limits.headerBytes())
                .setMaxChunkSize(CHUNK_BYTES));
        maxCursorBytes = limits.lineBytes() - HttpLimits.DEFAULT.lineBytes() / 2;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf buffer, List<Object> out) throws Exception {
        int start = buffer.readerIndex();
        super.decode(ctx, buffer, out);
        if (!out.isEmpty()
                && out.get(out.size() - 1) instanceof HttpRequest request
                && request.decoderResult().cause() instanceof TooLongFrameException) {
            // The request has its URI only if its first line was within the limit.
            Matcher cursor = (request.uri().split("\\?", 2)[0].equals(EventStream.PATH) ? IN_HEADER : IN_LINE)
                    .matcher(buffer.toString(start, buffer.writerIndex() - start, ISO_8859_1));
            if (cursor.find() && cursor.group(1).length() > maxCursorBytes) {
                request.setDecoderResult(DecoderResult.failure(HistoryGoneException.ofAnotherCluster()));
            }
        }
    }
}
