package io.flotilla.example.kv.api;

import io.flotilla.model.internal.AdvertisedAddress;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * A network address.
 *
 * @param host a name, or a literal address without brackets
 * @param port within 1..65535
 */
public record HostPort(String host, int port) {
    private static final int MAX_PORT = 65_535;

    /**
     * Parses {@code host:port} or {@code [v6]:port}.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    public static HostPort parse(String text) {
        int colon = text.lastIndexOf(':');
        String host = colon < 0 ? "" : text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            host = "";
        }
        String digits = text.substring(colon + 1);
        boolean sound = host.matches("[A-Za-z0-9.:_%-]+") && digits.matches("[0-9]{1,5}");
        int port = sound ? Integer.parseInt(digits) : 0;
        if (port < 1 || port > MAX_PORT) {
            throw new IllegalArgumentException(
                    "invalid address \"" + text + "\"; expected host:port or [v6]:port with a port within 1..65535");
        }
        return new HostPort(host, port);
    }

    /** Whether this is a wildcard address, such as 0.0.0.0. */
    public boolean isWildcard() {
        return AdvertisedAddress.isWildcard(toString());
    }

    /**
     * Whether this is a loopback address. Names are not resolved, so the only name that counts is {@code localhost}.
     */
    public boolean isLoopback() {
        if (host.equalsIgnoreCase("localhost")) {
            return true;
        }
        boolean literal = host.indexOf(':') >= 0 || host.matches("[0-9.]+");
        try {
            return literal && InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false; // not a valid IP literal
        }
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
