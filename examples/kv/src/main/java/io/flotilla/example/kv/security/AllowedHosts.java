package io.flotilla.example.kv.security;

import io.flotilla.example.kv.config.KvConfig;
import io.netty.util.NetUtil;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The names that a request may have in its Host header. This prevents DNS rebinding, in which a web page points its own
 * name at a node. Thread safe.
 */
public final class AllowedHosts {
    /** Allows every name. */
    public static final AllowedHosts ANY = new AllowedHosts(Set.of());

    private static final Pattern PORT = Pattern.compile(":[0-9]*$");

    private final Set<String> names;

    private AllowedHosts(Set<String> names) {
        this.names = names;
    }

    /**
     * Allows localhost, the node's own names, its seeds and the listed names. A node with roles and without a list
     * allows every name, because a web page has no credentials.
     */
    public static AllowedHosts of(KvConfig config) {
        List<String> listed = config.clients().allowedHosts();
        if (listed.isEmpty() && config.clients().authFile() != null) {
            return ANY;
        }
        Set<String> names = new HashSet<>(List.of("localhost"));
        Stream.of(config.address(), config.listen(), config.members().getOrDefault(config.hostId(), config.address()))
                .forEach(own -> names.add(normalize(own.host())));
        listed.forEach(name -> names.add(normalize(name)));
        config.cluster().seeds().forEach(seed -> names.add(normalize(seed.host())));
        return new AllowedHosts(names);
    }

    /**
     * Checks a Host header, whatever its port. An IP address is always allowed, because it cannot be rebound.
     *
     * @param header null if the request has no Host header; browsers always send one
     */
    public boolean allows(@Nullable String header) {
        if (names.isEmpty() || header == null) {
            return true;
        }
        String host = PORT.matcher(header).replaceFirst("");
        return names.contains(normalize(host))
                || NetUtil.isValidIpV4Address(host)
                || (host.startsWith("[") && NetUtil.isValidIpV6Address(host));
    }

    private static String normalize(String name) {
        return (name.endsWith(".") ? name.substring(0, name.length() - 1) : name).toLowerCase(Locale.ROOT);
    }
}
