package io.flotilla.example.kv.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.flotilla.example.kv.server.Chunks;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Encodes HTTP/1.1 responses (RFC 9112 §2.1): status line, headers and body. */
final class ResponseCodec {
    private static final byte[] CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n".getBytes(US_ASCII);

    /** The Connection header of a response. */
    enum Connection {
        /** No header: HTTP/1.1 keeps the connection open by default. */
        DEFAULT(""),
        /** An HTTP/1.0 client that asked for keep-alive needs this confirmation. */
        KEEP_ALIVE("\r\nconnection: keep-alive"),
        CLOSE("\r\nconnection: close");

        private final String header;

        Connection(String header) {
            this.header = header;
        }
    }

    /** The Date header (RFC 9110 §6.6.1), cached for one second. */
    private record Second(long number, String date) {
        static Second of(long number) {
            String date = "\r\ndate: " + DATE.format(Instant.ofEpochSecond(number));
            return new Second(number, date);
        }
    }

    private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    private static volatile Second now = Second.of(0);

    private ResponseCodec() {}

    /** @param isHead whether the request was HEAD, whose response has a Content-Length but no body */
    static Chunks encode(Response response, Connection connection, boolean isHead) {
        long second = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis());
        Second at = now;
        if (at.number != second) {
            at = Second.of(second);
            now = at;
        }
        return new Body.Builder()
                .add(head(response, connection, at.date))
                .add(isHead ? Body.EMPTY : response.body())
                .build()
                .chunks();
    }

    /** Returns the interim response 100 Continue. */
    static ByteBuf continueResponse() {
        return Unpooled.wrappedBuffer(CONTINUE);
    }

    private static String head(Response response, Connection connection, String date) {
        StringBuilder head = new StringBuilder(200)
                .append("HTTP/1.1 ")
                .append(response.status())
                .append(' ')
                .append(HttpResponseStatus.valueOf(response.status()).reasonPhrase())
                .append("\r\ncontent-type: ")
                .append(response.contentType())
                .append("\r\ncontent-length: ")
                .append(response.body().length())
                .append(date)
                .append(connection.header)
                .append(response.headers());
        if (response.retryAfterSeconds() > 0) {
            head.append("\r\nretry-after: ").append(response.retryAfterSeconds());
        }
        return head.append("\r\n\r\n").toString();
    }
}
