package io.flotilla.model.internal;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates advertised addresses, {@code host:port} or {@code [v6]:port}. Does not resolve names, so a valid address
 * may be unreachable.
 */
public final class AdvertisedAddress {
    /** The maximum length of an address in bytes, the same as for names. */
    private static final int MAX_BYTES = 255;

    private static final int MAX_PORT = 65_535;
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*]");
    private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");
    /** Matches any spelling of the all-zero address, including the IPv4-mapped IPv6 form. */
    private static final Pattern WILDCARD = Pattern.compile("\\*|[0.]+|[0:]*:([Ff]{4}:)?[0:.]*");

    private AdvertisedAddress() {}

    /**
     * Returns whether the address is a wildcard for all interfaces, such as {@code 0.0.0.0:7001} or {@code [::]:7001}.
     */
    public static boolean isWildcard(String address) {
        String host = hostOf(address);
        boolean bracketed = host.startsWith("[") && host.endsWith("]");
        return WILDCARD.matcher(bracketed ? host.substring(1, host.length() - 1) : host)
                .matches();
    }

    /** Returns why {@code address} cannot be advertised, as text that is safe to log, or null if it is valid. */
    public static @Nullable String problem(String address) {
        String shown = "\"" + address.replaceAll("[^ -~]", "?") + "\"";
        if (address.length() > MAX_BYTES) {
            return "an address must have at most " + MAX_BYTES + " characters, not " + address.length();
        }
        String port = address.substring(address.lastIndexOf(':') + 1);
        boolean sound =
                HOST.matcher(hostOf(address)).matches() && PORT.matcher(port).matches();
        if (!sound || Integer.parseInt(port) < 1 || Integer.parseInt(port) > MAX_PORT) {
            return "an address must be host:port or [v6]:port with a port of 1.." + MAX_PORT + ", not " + shown;
        }
        return isWildcard(address)
                ? "peers cannot connect to " + shown + ", which is a wildcard address for all interfaces"
                : null;
    }

    private static String hostOf(String address) {
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }
}
