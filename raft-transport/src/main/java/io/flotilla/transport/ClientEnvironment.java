package io.flotilla.transport;

import io.flotilla.FlotillaException;
import io.flotilla.config.ClientConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Configures a client from the variables that the tool {@code flotilla} reads.
 *
 * <pre>{@code
 * try (var client = ClusterClient.connect(ClientEnvironment.load().build())) { ... }
 * }</pre>
 */
public final class ClientEnvironment {
    private static final List<String> TLS =
            List.of("FLOTILLA_CLIENT_CA", "FLOTILLA_CLIENT_CERT", "FLOTILLA_CLIENT_KEY");

    private ClientEnvironment() {}

    /** As {@link #load(Map)}, from the environment of this process. */
    public static ClientConfig.Builder load() {
        return load(System.getenv());
    }

    /**
     * Reads {@code FLOTILLA_DEPLOYMENT} (default: {@code flotilla}) and the comma-separated {@code FLOTILLA_SEEDS}
     * (default: {@code 127.0.0.1:7001}). {@code FLOTILLA_CLIENT_CA}, {@code FLOTILLA_CLIENT_CERT} and {@code
     * FLOTILLA_CLIENT_KEY} name the files for mutual TLS; without them, the client uses plaintext on loopback only. An
     * empty variable counts as unset.
     *
     * @throws FlotillaException.InvalidRequest if only some of those three are set, or only {@code FLOTILLA_SETTINGS}
     *     names the cluster
     */
    public static ClientConfig.Builder load(Map<String, String> variables) {
        if (!get(variables, "FLOTILLA_SETTINGS", "").isEmpty()
                && get(variables, "FLOTILLA_SEEDS", "").isEmpty()) {
            throw new FlotillaException.InvalidRequest(
                    "FLOTILLA_SETTINGS names a server's file, which a client does not read; set FLOTILLA_SEEDS and FLOTILLA_DEPLOYMENT");
        }
        List<String> missing =
                TLS.stream().filter(name -> get(variables, name, "").isEmpty()).toList();
        if (!missing.isEmpty() && missing.size() < TLS.size()) {
            throw new FlotillaException.InvalidRequest("TLS needs all of " + TLS + "; set " + missing);
        }
        List<Path> files =
                TLS.stream().map(name -> Path.of(get(variables, name, ""))).toList();
        List<String> seeds = Stream.of(
                        get(variables, "FLOTILLA_SEEDS", "127.0.0.1:7001").split("[,\\s]", -1))
                .filter(seed -> !seed.isEmpty())
                .toList();
        return ClientConfig.builder(
                get(variables, "FLOTILLA_DEPLOYMENT", "flotilla"),
                seeds,
                NettyTransport.factory(
                        missing.isEmpty()
                                ? NettyTransportConfig.mutualTls(files.get(0), files.get(1), files.get(2))
                                : NettyTransportConfig.loopback()));
    }

    private static String get(Map<String, String> variables, String name, String otherwise) {
        String value = variables.getOrDefault(name, "").strip();
        return value.isEmpty() ? otherwise : value;
    }
}
