package io.flotilla.example.kv.api;

import io.flotilla.model.AdvertisedAddress;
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

    /** Reads {@code host:port} or {@code [v6]:port}. @throws IllegalArgumentException in words */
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

    /** True if it stands for all addresses of a machine. */
    public boolean isWildcard() {
        return AdvertisedAddress.isWildcard(toString());
    }

    /** True if only this machine can reach it. Names but {@code localhost} are not looked up: they count as reachable. */
    public boolean isLoopback() {
        if (host.equalsIgnoreCase("localhost")) {
            return true;
        }
        boolean literal = host.indexOf(':') >= 0 || host.matches("[0-9.]+");
        try {
            return literal && InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false; // no literal after all
        }
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
