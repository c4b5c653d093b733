package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.kv.security.TrialCertificates;
import java.io.InputStream;
import java.nio.file.Files;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The names and lifetimes of the certificates that {@code certs} writes. */
@Tag("slow")
class CertsCommandTest extends NodesTestBase {
    @Test
    void certificatesHaveAllTheirNames() throws Exception {
        nodes.succeeds(1, "certs", directory.toString(), "--nodes=a=a.kv.,b=b,a=10.0.0.1", "--names=kv,*.kv.test");

        assertThat(names("a")).containsExactly("flotilla://flotilla-kv/a", "a.kv", "10.0.0.1", "kv", "*.kv.test");
        assertThat(names("b")).containsExactly("flotilla://flotilla-kv/b", "b", "kv", "*.kv.test");
        assertThat(nodes.cli(1, "certs", directory.toString(), "--nodes=a=10.0.0.1,b=other")
                        .err())
                .hasLineCount(1)
                .contains("b.pem lacks one of the given names");
        assertThat(nodes.fails(2, 1, "certs", directory.toString(), "--nodes=a"))
                .contains("ID=HOST");
    }

    @Test
    void theAuthorityOutlivesRenewedCertificates() throws Exception {
        createDaysAgo(400);

        assertThat(nodes.cli(1, "certs", directory.toString(), "--nodes=a=a,b=b")
                        .err())
                .contains("a.pem expired at", "client-read.pem expired at")
                .doesNotContain("the CA");
        assertThat(read("ca").getNotAfter()).isAfter(read("b").getNotAfter());
    }

    @Test
    void anAuthorityThatExpiresWithinAYearIsReported() throws Exception {
        createDaysAgo(3500);

        TestNodes.Output output = nodes.cli(1, "certs", directory.toString(), "--nodes=b=b");

        assertThat(output.exitCode()).isZero();
        assertThat(output.err()).contains("the CA expires at");
    }

    @Test
    void anExpiredAuthorityIssuesNothing() throws Exception {
        createDaysAgo(3651);

        assertThat(nodes.fails(1, 1, "certs", directory.toString(), "--nodes=b=b"))
                .contains("ca.pem expired at", "create a new CA");
        assertThat(directory.resolve("b.pem")).doesNotExist();
    }

    private void createDaysAgo(int days) throws Exception {
        TrialCertificates.create(
                directory,
                "flotilla-kv",
                Map.of("a", List.of("a")),
                Instant.now().minus(Duration.ofDays(days)));
    }

    private List<String> names(String node) throws Exception {
        return read(node).getSubjectAlternativeNames().stream()
                .map(name -> String.valueOf(name.get(1)))
                .toList();
    }

    private X509Certificate read(String name) throws Exception {
        try (InputStream in = Files.newInputStream(directory.resolve(name + ".pem"))) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }
}
