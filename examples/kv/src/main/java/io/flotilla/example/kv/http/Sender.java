package io.flotilla.example.kv.http;

import io.flotilla.example.kv.api.Caller;
import io.flotilla.example.kv.api.Release;
import io.flotilla.example.kv.api.Watch;
import io.flotilla.example.kv.security.AccessControl;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.SocketAddress;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The client of a request.
 *
 * @param crossOrigin whether a browser sent the request on behalf of another site's page
 * @param isConditional whether the request has If-Match or If-None-Match
 * @param host the Host header; null if there is none
 * @param lastEventId the Last-Event-ID header; empty if there is none
 * @param isEventSource whether the Accept header names server-sent events, as that of every EventSource does
 * @param namesRelease whether the request has {@link Release#HEADER}
 * @param watchOwner takes ownership of a watch that the request opens
 */
record Sender(
        Caller caller,
        @Nullable SocketAddress address,
        boolean crossOrigin,
        boolean isConditional,
        @Nullable String host,
        String lastEventId,
        boolean isEventSource,
        boolean namesRelease,
        Consumer<Watch> watchOwner) {
    static Sender of(HttpHeaders headers, Channel channel, AccessControl access, Consumer<Watch> watchOwner) {
        return new Sender(
                access.identify(headers.get(HttpHeaderNames.AUTHORIZATION), channel),
                channel.remoteAddress(),
                isCrossOrigin(headers),
                headers.contains(HttpHeaderNames.IF_MATCH) || headers.contains(HttpHeaderNames.IF_NONE_MATCH),
                headers.get(HttpHeaderNames.HOST),
                headers.get("last-event-id", ""),
                acceptsEvents(headers),
                headers.contains(Release.HEADER),
                watchOwner);
    }

    private static boolean acceptsEvents(HttpHeaders headers) {
        return String.join(",", headers.getAll(HttpHeaderNames.ACCEPT))
                .toLowerCase(Locale.ROOT)
                .contains(EventStream.CONTENT_TYPE);
    }

    /** Browsers send Sec-Fetch-Site to secure origins, and Origin with every write. Other clients send neither. */
    private static boolean isCrossOrigin(HttpHeaders headers) {
        String site = headers.get("sec-fetch-site");
        if (site != null) {
            return !site.equals("same-origin") && !site.equals("none");
        }
        String origin = headers.get(HttpHeaderNames.ORIGIN);
        return origin != null
                && !origin.replaceFirst("^https?://", "").equalsIgnoreCase(headers.get(HttpHeaderNames.HOST));
    }
}
