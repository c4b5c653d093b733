package io.flotilla.example.kv.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a node serves its clients.
 *
 * @param https whether HTTP uses the node's TLS files
 * @param authFile the file with tokens and roles; null if every client may do everything
 * @param insecure whether HTTPS or roles are missing, and {@code http.insecure} waives them
 * @param token what this node presents to seeds; null for none. Never recorded or logged
 * @param timeout of a read or write
 * @param allowedHosts the names in {@code http.allowed.hosts}
 * @param historyBytes the memory for the history of changes; 0 for the default
 */
public record ClientSettings(
        boolean https,
        @Nullable Path authFile,
        boolean insecure,
        @Nullable String token,
        Duration timeout,
        List<String> allowedHosts,
        int historyBytes) {
    /** Long enough for an election and a second attempt. */
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

    @Override
    public String toString() {
        return "ClientSettings[https=" + https + ", authFile=" + authFile + ", timeout=" + timeout + ", allowedHosts="
                + allowedHosts + "]";
    }
}
