package io.flotilla.example.kv.cli;

import io.flotilla.FlotillaException;
import io.flotilla.cli.CertificateAuthority;
import io.flotilla.example.kv.security.TrialCertificates;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "certs",
        description = {
            "Create a CA, certificates, tokens and an auth file for a trial cluster.",
            "Existing files are kept, so run it again to add nodes."
        },
        footerHeading = "%nExample:%n",
        footer = "  flotilla-kv certs pki --nodes=n1=10.0.0.1,n2=10.0.0.2,n3=kv3.example.org --names=localhost")
final class CertsCommand extends Action {
    @Parameters(paramLabel = "DIR")
    Path directory = Path.of("");

    @Option(
            names = "--nodes",
            required = true,
            split = ",",
            paramLabel = "ID=HOST",
            description = "The IP address or DNS name of each node. Repeat an id to give it several.")
    List<String> nodes = List.of();

    @Option(
            names = "--names",
            split = ",",
            paramLabel = "HOST",
            description = "Further names for every node, such as that of a load balancer, or *.example.org.")
    List<String> sharedNames = List.of();

    @Option(names = "--deployment", paramLabel = "NAME", description = "Cluster name (default: flotilla-kv).")
    String deployment = "flotilla-kv";

    @Override
    int run() throws IOException {
        CertificateAuthority.Report report =
                TrialCertificates.create(directory, deployment, namesByNode(), Instant.now());
        report.warnings().forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
        List<String> written = report.written().stream()
                .map(file -> String.valueOf(file.getFileName()))
                .toList();
        print(
                new Result(written, report.warnings()),
                written.isEmpty()
                        ? "All files exist already; delete a certificate and its key to renew them."
                        : "Wrote to " + directory + ": " + String.join(" ", written) + "\nKeep ca.key off the nodes.");
        return 0;
    }

    /** The JSON output. */
    record Result(List<String> written, List<String> warnings) {}

    private Map<String, List<String>> namesByNode() {
        try {
            Map<String, List<String>> names = CertificateAuthority.parseHosts(nodes, sharedNames);
            for (String name : Stream.concat(Stream.of(deployment), names.keySet().stream())
                    .toList()) {
                CertificateAuthority.requireName(name);
                if (name.matches("ca|client-(read|write|admin)")) {
                    throw new CommandFailure(CommandFailure.USAGE, "\"" + name + "\" is reserved; use another name");
                }
            }
            return names;
        } catch (FlotillaException.InvalidRequest e) {
            throw new CommandFailure(CommandFailure.USAGE, String.valueOf(e.getMessage()));
        }
    }
}
