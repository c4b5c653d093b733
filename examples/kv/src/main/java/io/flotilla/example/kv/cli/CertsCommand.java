package io.flotilla.example.kv.cli;

import io.flotilla.example.kv.security.TrialCertificates;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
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
        Map<String, List<String>> names = namesByNode();
        Stream.concat(Stream.of(deployment), names.keySet().stream())
                .filter(name -> !name.matches("[A-Za-z0-9._-]{1,64}") || name.matches("ca|client-(read|write|admin)"))
                .forEach(name -> {
                    throw new CommandFailure(
                            CommandFailure.USAGE,
                            "\"" + name + "\" is reserved, or not 1 to 64 characters of A-Z a-z 0-9 . _ -");
                });
        names.values().stream()
                .flatMap(List::stream)
                .filter(host ->
                        !host.matches("(\\*\\.)?[A-Za-z0-9_-][A-Za-z0-9._-]*|[0-9a-fA-F.]*(:[0-9a-fA-F.]*){2,7}"))
                .forEach(host -> {
                    throw new CommandFailure(
                            CommandFailure.USAGE,
                            "\"" + host + "\" must be a DNS name or an IP address, without a port");
                });
        TrialCertificates.Report report = TrialCertificates.create(directory, deployment, names, Instant.now());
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
        Map<String, List<String>> names = new LinkedHashMap<>();
        for (String node : nodes) {
            String[] parts = node.split("=", 2);
            if (parts.length < 2) {
                throw new CommandFailure(CommandFailure.USAGE, "--nodes needs ID=HOST, not \"" + node + "\"");
            }
            names.computeIfAbsent(parts[0], id -> new ArrayList<>()).add(parts[1]);
        }
        names.values().forEach(own -> own.addAll(sharedNames));
        return names;
    }
}
