package io.flotilla.transport;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * Where a host listens.
 *
 * @param host name or literal address, without brackets
 * @param port within 0..65535
 */
record HostAddress(String host, int port) {
    private static final int MAX_PORT = 65_535;
    private static final char SCOPE = '%';

    /**
     * Parses {@code host:port} or {@code [v6]:port}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    static HostAddress parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 1) {
            throw malformedAddress(text);
        }
        String host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw malformedAddress(text);
        }
        if (host.equals("*")) {
            throw new IllegalArgumentException(
                    "to listen on all interfaces, use 0.0.0.0 (IPv4) or [::] (IPv4 and IPv6), not \"" + text + "\"");
        }
        String digits = text.substring(colon + 1);
        if (host.isBlank()
                || digits.isEmpty()
                || digits.length() > 5
                || !digits.chars().allMatch(c -> c >= '0' && c <= '9')) {
            throw malformedAddress(text);
        }
        int port = Integer.parseInt(digits);
        if (port > MAX_PORT) {
            throw malformedAddress(text);
        }
        return new HostAddress(host, port);
    }

    /**
     * The literal address. Null for a name, and for an IPv6 address whose scope, as in {@code fe80::1%eth0}, is not a
     * local interface.
     */
    @Nullable
    InetAddress literal() {
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(host);
        if (bytes == null) {
            return null;
        }
        try {
            return host.indexOf(SCOPE) < 0 ? InetAddress.getByAddress(host, bytes) : InetAddress.getByName(host);
        } catch (UnknownHostException e) {
            return null; // the later lookup reports the reason
        }
    }

    /** The host as certificates name it. An IPv6 scope has only local meaning. */
    String hostWithoutScope() {
        int scope = host.indexOf(SCOPE);
        return scope < 0 ? host : host.substring(0, scope);
    }

    /** True for a literal loopback address and for {@code localhost}. */
    boolean isLoopback() {
        InetAddress literal = literal();
        return literal == null ? host.equalsIgnoreCase("localhost") : literal.isLoopbackAddress();
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }

    private static IllegalArgumentException malformedAddress(String text) {
        return new IllegalArgumentException("an address must be host:port or [v6]:port, not \"" + text + "\"");
    }
}
