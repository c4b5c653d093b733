package io.flotilla.example.kv.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.example.kv.api.Role;
import io.flotilla.transport.internal.PemFile;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateRolesTest {
    @Test
    void onlyANodesUriGivesTheAdminRole(@TempDir Path directory) throws Exception {
        AccessControl access = AccessControl.of(Files.writeString(directory.resolve("auth"), "read cert web"), "kv");

        assertThat(access.identify(withUri("flotilla://kv/n1").getCertificate()).role())
                .isEqualTo(Role.ADMIN);
        assertThat(access.identify(withUri("flotilla://kv/client/web").getCertificate())
                        .role())
                .isEqualTo(Role.READ);
    }

    @Test
    void caFileIsReadWholeOrRefused(@TempDir Path directory) throws Exception {
        String first = withUri("flotilla://kv/a").getCertificatePEM().strip();
        String second = withUri("flotilla://kv/b").getCertificatePEM();
        Path file = Files.writeString(directory.resolve("ca.pem"), first + second);
        assertThat(new PemFile("ca.pem", Files.readAllBytes(file)).certificates())
                .hasSize(2);

        Files.writeString(file, first + second.substring(0, 100));
        assertThatThrownBy(() -> ClientTls.context(file, null, null)).hasMessageContainingAll("ca.pem", "END line");
    }

    @Test
    void refusalNamesOnlyTheFileThatIsWrong(@TempDir Path directory) throws Exception {
        X509Bundle own = withUri("flotilla://kv/a");
        Path certificate = Files.writeString(directory.resolve("a.pem"), own.getCertificatePEM());
        Path key = Files.writeString(
                directory.resolve("a.key"), own.getPrivateKeyPEM().indent(2));
        assertThatThrownBy(() -> ClientTls.context(certificate, certificate, key))
                .hasMessageContaining("a.key has indented lines")
                .hasMessageNotContaining("a.pem");
    }

    private static X509Bundle withUri(String uri) throws Exception {
        return new CertificateBuilder()
                .subject("CN=web")
                .addSanUriName(uri)
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
    }
}
