package io.flotilla.example.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.security.ClientTls;
import io.flotilla.example.kv.thrift.KeyValueException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Host names with TLS. */
@Tag("long")
@Tag("release")
class HostNamesTest {
    @Test
    void namesWithAnUnderscoreOrATrailingDotWorkAndAreVerified(@TempDir Path directory) throws Exception {
        HostsFileJvm.run(Scenario.class, directory, "kv_1 kv-2.test. wrong_name wrong.test.");
    }

    /** Exits with 1 if an assertion fails. */
    static final class Scenario {
        private final Path pki;
        private final TestNodes nodes;

        private Scenario(Path directory, TestNodes nodes) {
            this.pki = directory.resolve("pki");
            this.nodes = nodes;
        }

        public static void main(String[] args) throws IOException {
            Path directory = Path.of(args[0]);
            try (TestNodes nodes = new TestNodes(directory)) {
                new Scenario(directory, nodes).run();
            }
        }

        private void run() throws IOException {
            nodes.succeeds(1, "certs", pki.toString(), "--nodes=n1=kv_1,n2=kv-2.test.");
            nodes.name(1, "kv_1");
            nodes.name(2, "kv-2.test.");
            var started = nodes.launchWaiting(
                    nodes.seeds(1, 2) + " --groups=1 --http.tls --http.insecure --tls.ca=" + pki.resolve("ca.pem")
                            + " --tls.cert=" + pki.resolve("n#.pem") + " --tls.key=" + pki.resolve("n#.key"),
                    1,
                    2);
            String ca = "--tls.ca=" + pki.resolve("ca.pem");
            nodes.succeeds(1, "init", ca);
            started.join();
            TestNodes.await(() -> nodes.succeeds(1, "put", "a", "1", ca));
            for (int node : List.of(1, 2)) {
                TestNodes.await(
                        () -> assertThat(nodes.succeeds(node, "get", "a", ca)).isEqualTo("1"));
                assertThat(read(node, TestNodes.TIMEOUT)).asString().isEqualTo("1");
            }

            Path other = pki.resolveSibling("other");
            nodes.succeeds(1, "certs", other.toString(), "--nodes=n1=kv_1");
            assertThat(nodes.fails(4, 1, "get", "a", "--tls.ca=" + other.resolve("ca.pem")))
                    .contains("TLS with");
            for (String wrong : List.of("wrong_name", "wrong.test.")) {
                nodes.name(1, wrong);
                assertThat(nodes.fails(4, 1, "get", "a", ca)).contains("No subject alternative DNS name");
                assertThatThrownBy(() -> read(1, Duration.ofSeconds(1))).hasCauseInstanceOf(KeyValueException.class);
            }
        }

        private byte[] read(int node, Duration timeout) throws IOException {
            try (KvClient client = KvClient.connect(
                    List.of(nodes.thrift(node)),
                    timeout,
                    ClientTls.context(
                            pki.resolve("ca.pem"), pki.resolve("client-read.pem"), pki.resolve("client-read.key")))) {
                return client.get("a").join().getValue();
            }
        }
    }
}
