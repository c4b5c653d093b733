package io.flotilla.example.kv.http;

import io.flotilla.example.kv.api.Caller;
import io.flotilla.example.kv.security.AccessControl;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The client of a request.
 *
 * @param crossOrigin whether a browser sent the request on behalf of another site's page
 * @param host the Host header; null if there is none
 */
record Sender(
        Caller caller,
        @Nullable SocketAddress address,
        boolean crossOrigin,
        @Nullable String host) {
    static Sender of(HttpHeaders headers, Channel channel, AccessControl access) {
        return new Sender(
                access.identify(headers.get(HttpHeaderNames.AUTHORIZATION), channel),
                channel.remoteAddress(),
                isCrossOrigin(headers),
                headers.get(HttpHeaderNames.HOST));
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
