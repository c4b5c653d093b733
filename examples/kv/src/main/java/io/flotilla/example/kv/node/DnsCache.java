package io.flotilla.example.kv.node;

import java.security.Security;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the JVM's DNS cache. By default it keeps an address for 30 s and a failed lookup for 10 s, and a peer that
 * comes back with a new IP address stays unreachable for that long.
 */
public final class DnsCache {
    private static final String TTL = "networkaddress.cache.ttl";
    private static final String NEGATIVE_TTL = "networkaddress.cache.negative.ttl";
    private static final String SECONDS = "1";

    /** The JDK's own java.security file sets this value. */
    private static final String JDK_NEGATIVE_SECONDS = "10";

    private DnsCache() {}

    /**
     * Sets both cache lifetimes to 1 s for the whole JVM, unless the operator has set them. Has no effect after the
     * first lookup.
     */
    public static void shorten() {
        settings(Security::getProperty, System::getProperty).forEach(Security::setProperty);
    }

    /** Returns the security properties to set, given the current security and system properties. */
    static Map<String, String> settings(
            Function<String, @Nullable String> security, Function<String, @Nullable String> system) {
        Map<String, String> settings = new HashMap<>();
        if (security.apply(TTL) == null && system.apply("sun.net.inetaddr.ttl") == null) {
            settings.put(TTL, SECONDS);
        }
        String negative = security.apply(NEGATIVE_TTL);
        if (negative == null || negative.equals(JDK_NEGATIVE_SECONDS)) {
            String chosen = system.apply("sun.net.inetaddr.negative.ttl");
            settings.put(NEGATIVE_TTL, chosen == null ? SECONDS : chosen);
        }
        return settings;
    }
}
