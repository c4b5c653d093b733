package io.flotilla.example.kv.security;

import io.flotilla.cli.CertificateAuthority;
import io.flotilla.example.kv.api.Role;
import io.flotilla.server.settings.TextFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Creates a CA, certificates for nodes and clients, and an auth file. Existing files are never replaced. */
public final class TrialCertificates {
    private TrialCertificates() {}

    /**
     * Writes whatever is missing, so a later call adds nodes to the same CA. Blocks.
     *
     * @param nodes the DNS names and IP addresses of each node, by host id
     * @param now new certificates are valid from an hour before this time
     * @throws IOException if a file cannot be used, or if the CA has expired
     */
    public static CertificateAuthority.Report create(
            Path directory, String deployment, Map<String, List<String>> nodes, Instant now) throws IOException {
        CertificateAuthority authority = CertificateAuthority.open(directory, "CN=flotilla-kv trial CA", now);
        for (Map.Entry<String, List<String>> node : nodes.entrySet()) {
            authority.issueHost(deployment, node.getKey(), node.getValue());
        }
        SecureRandom random = new SecureRandom();
        StringBuilder rules = new StringBuilder("# ROLE token NAME SECRET, or ROLE cert COMMON_NAME\n");
        for (Role role : List.of(Role.READ, Role.WRITE, Role.ADMIN)) {
            String name = "client-" + role.label();
            authority.issueClient(name, List.of());
            String token = new BigInteger(160, random).setBit(160).toString(Character.MAX_RADIX);
            authority.write(name + ".token", token + "\n", true);
            String hash = AccessRules.hash(
                    TextFile.read(directory.resolve(name + ".token")).strip());
            rules.append(role.label() + " token " + name + " " + hash + "\n")
                    .append(role.label() + " cert " + name + "\n");
        }
        authority.write("auth.conf", rules.toString(), false);
        return authority.report();
    }
}
