package io.flotilla.example.kv.config;

import io.flotilla.server.settings.UnrenderedSetting;
import java.util.Optional;

/** The check of a secret in the settings or the auth file. A secret may have any other printable ASCII. */
public final class Secrets {
    private Secrets() {}

    /** Returns the problem of a secret that is unrendered or within quotes. It never quotes the secret. */
    public static Optional<String> findUnrendered(String secret) {
        if (secret.matches("[\"'].*[\"']")) {
            return Optional.of("it is in quotes; remove them");
        }
        return secret.isEmpty() ? Optional.empty() : UnrenderedSetting.problem(secret);
    }
}
