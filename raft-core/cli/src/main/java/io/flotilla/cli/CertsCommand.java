package io.flotilla.cli;

import io.flotilla.FlotillaException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "certs",
        description = {
            "Create a CA, and certificates for servers and clients that last a year.",
            "Existing files are kept, so run it again to add some. Exits with 1 if one needs replacing."
        },
        footerHeading = "%nExample:%n",
        footer = "  flotilla certs pki --deployment=orders --servers=a=10.0.0.1,b=b.example.org --clients=web,ops")
final class CertsCommand extends Action {
    @Parameters(paramLabel = "DIR")
    Path directory = Path.of("");

    @Option(names = "--deployment", required = true, paramLabel = "NAME", description = "The cluster's name.")
    String deployment = "";

    @Option(
            names = "--servers",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "ID=HOST",
            description = "The IP address or DNS name of each server. Repeat an id to give it several.")
    List<String> servers = new ArrayList<>();

    @Option(
            names = "--clients",
            split = "\\s*,\\s*",
            splitSynopsisLabel = ",",
            paramLabel = "NAME",
            description = "The names of clients.")
    List<String> clients = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        Map<String, List<String>> hosts = CertificateAuthority.parseHosts(servers, List.of());
        CertificateAuthority.requireName(deployment);
        Set<String> files = new HashSet<>(Set.of("ca"));
        for (String name : Stream.concat(
                        hosts.keySet().stream(), clients.stream().distinct())
                .toList()) {
            CertificateAuthority.requireName(name);
            if (!files.add(name.toLowerCase(Locale.ROOT))) {
                throw new FlotillaException.InvalidRequest(
                        "the name " + name + " is that of the CA, or of both a server and a client; use another");
            }
        }
        CertificateAuthority authority = CertificateAuthority.open(directory, "CN=flotilla CA", Instant.now());
        for (Map.Entry<String, List<String>> host : hosts.entrySet()) {
            authority.issueHost(deployment, host.getKey(), host.getValue());
        }
        for (String client : clients) {
            authority.issueClient(client, List.of("flotilla://" + deployment + "/client/" + client));
        }
        CertificateAuthority.Report report = authority.report();
        report.warnings().forEach(warning -> progress("warning: " + warning));
        List<String> written = report.written().stream()
                .map(file -> String.valueOf(file.getFileName()))
                .toList();
        print(
                Map.of("written", written, "warnings", report.warnings()),
                written.isEmpty()
                        ? "All files exist already; delete a certificate and its key to renew them."
                        : "Wrote to " + directory + ": " + String.join(" ", written)
                                + ". Keep ca.key off the servers.");
        return report.warnings().isEmpty() ? 0 : Flotilla.PROBLEM;
    }
}
