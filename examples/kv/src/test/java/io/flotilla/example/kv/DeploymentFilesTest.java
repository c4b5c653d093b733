package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.flotilla.transport.internal.CertificateNames;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files that the archive ships for Kubernetes and Grafana. */
class DeploymentFilesTest extends NodesTestBase {
    private static final Path FILES = Path.of("src/dist");

    @Test
    void theCertificatesOfTheManifestHaveTheNamesThatClientsUse() throws Exception {
        List<String> command = new ArrayList<>(List.of("certs", directory.toString()));
        Pattern.compile("--(nodes|names)=[^\\s']+")
                .matcher(manifest())
                .results()
                .map(MatchResult::group)
                .forEach(command::add);
        nodes.succeeds(1, command.toArray(String[]::new));

        try (InputStream in = Files.newInputStream(directory.resolve("kv-1.pem"))) {
            X509Certificate certificate =
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
            for (String name : List.of(
                    "kv-1.kv",
                    "kv",
                    "kv-client",
                    "kv-client.default.svc",
                    "kv-1.kv.default.svc.cluster.local",
                    "localhost")) {
                CertificateNames.verify(certificate, name);
            }
        }
    }

    @Test
    void theManifestNeverRollsPodsByItselfAndMeetsTheRestrictedStandard() throws IOException {
        assertThat(manifest().lines().map(String::strip))
                .contains(
                        "updateStrategy: { type: OnDelete }",
                        "runAsNonRoot: true",
                        "seccompProfile: { type: RuntimeDefault }",
                        "allowPrivilegeEscalation: false",
                        "capabilities: { drop: [ALL] }");
    }

    @Test
    void aPodMayStartSlowlyAndMountsOnlyItsOwnKey() throws IOException {
        assertThat(manifest()).contains("startupProbe:");
        assertThat(manifest().lines().filter(line -> line.contains("name: identities, mountPath")))
                .hasSize(2)
                .allMatch(line -> line.contains("subPathExpr: $(POD)."));
        assertThat(manifest().lines().map(String::strip).filter(line -> line.startsWith("- { key:")))
                .containsExactly("- { key: ca.pem, path: ca.pem }", "- { key: auth.conf, path: auth.conf }");
    }

    @Test
    void aPodHasAFixedHeapAndTimeForItsProbesAndPausesBeforeItStops() throws IOException {
        assertThat(manifest())
                .containsPattern("JAVA_OPTS, value: \"-Xmx\\d+m\"")
                .containsPattern("readinessProbe:\n.*\n +timeoutSeconds: 5")
                .containsPattern("preStop:\n +exec: \\{ command: \\[sleep, ");
    }

    @ParameterizedTest
    @CsvSource({
        "JAVA_OPTS,-XX:+UseG1GC,''",
        "JAVA_OPTS,-XX:+UseZGC,''",
        "JAVA_OPTS,'',@a b/src/dist/lib/serial.options",
        "JAVA_OPTS,-Xmx256m,@a b/src/dist/lib/serial.options",
        "JAVA_OPTS,-Xms1g -Xmx2048M,@a b/src/dist/lib/serial.options",
        "JAVA_OPTS,-XX:MaxRAMPercentage=75,@a b/src/dist/lib/serial.options",
        "JAVA_OPTS,-XX:MaxHeapFreeRatio=50,-XX:+UseSerialGC",
        "JAVA_OPTS,-Xmaxf0.5,-XX:+UseSerialGC",
        "JAVA_OPTS,-XX:NewRatio=1,-XX:+UseSerialGC",
        "JAVA_OPTS,-Xms8m -Xmx256m,-XX:+UseSerialGC",
        "JAVA_OPTS,-Xmx12288k,-XX:+UseSerialGC",
        "JAVA_OPTS,@own.options,-XX:+UseSerialGC",
        "JAVA_TOOL_OPTIONS,-Xmn64m,-XX:+UseSerialGC"
    })
    void theLaunchersChooseOnlyWhatTheOperatorHasLeftOpen(String variable, String options, String chosen)
            throws Exception {
        for (String launcher : List.of("bin/flotilla-kv", "src/dist/bin/flotilla-kv")) {
            // The whole script would build the project, or start a node.
            String script = Files.readString(Path.of(launcher));
            int from = script.indexOf("# On few processors");
            String choice = script.substring(from, script.indexOf("\nfi\n", from)) + "\nfi\n";
            ProcessBuilder shell = new ProcessBuilder(
                    Programs.require("bash"),
                    "-euc",
                    ". ../common.sh; nproc() { echo 2; }; module='a b'; lib=$module/src/dist/lib; chosen=()\n" + choice
                            + "printf %s \"${chosen[1]:-$collector}\"");
            shell.environment().keySet().retainAll(List.of("PATH"));
            shell.environment().put(variable, options);

            assertThat(shell.redirectErrorStream(true).start().getInputStream())
                    .as(launcher)
                    .hasContent(chosen);
        }
    }

    @Test
    void statPanelsShowOnlyCurrentValues() throws IOException {
        assertThat(JsonParser.parseString(Files.readString(FILES.resolve("monitoring/dashboard.json")))
                        .getAsJsonObject()
                        .getAsJsonArray("panels")
                        .asList()
                        .stream()
                        .map(JsonElement::getAsJsonObject)
                        .filter(panel -> panel.get("type").getAsString().equals("stat"))
                        .flatMap(panel -> panel.getAsJsonArray("targets").asList().stream())
                        .map(JsonElement::toString))
                .isNotEmpty()
                .allSatisfy(target -> assertThat(target).contains("\"instant\":true", "\"range\":false"));
    }

    private static String manifest() throws IOException {
        return Files.readString(FILES.resolve("deploy/statefulset.yaml"));
    }
}
