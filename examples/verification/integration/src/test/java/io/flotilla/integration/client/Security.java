package io.flotilla.integration.client;

import io.flotilla.spi.TransportFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/** The certificates of the deployment "orders", as files that all processes of a test share. */
final class Security {
    static final String DEPLOYMENT = "orders";

    private Security() {}

    /** Makes certificates for the hosts h1 to h3, and for the clients web, reports, ops and guest. */
    static void createCertificates(Path directory) throws Exception {
        X509Bundle ca = subject("ca").setIsCertificateAuthority(true).buildSelfSigned();
        Files.writeString(directory.resolve("ca.pem"), ca.getCertificatePEM());
        for (String name : List.of("h1", "h2", "h3", "web", "reports", "ops", "guest")) {
            String prefix = "flotilla://" + DEPLOYMENT + "/";
            CertificateBuilder builder = name.startsWith("h")
                    ? subject(name).addSanUriName(prefix + name).addSanIpAddress("127.0.0.1")
                    : subject(name).addSanUriName(prefix + "client/" + name);
            X509Bundle issued = builder.buildIssuedBy(ca);
            Files.writeString(directory.resolve(name + ".pem"), issued.getCertificatePEM());
            Files.writeString(directory.resolve(name + ".key"), issued.getPrivateKeyPEM());
        }
    }

    private static CertificateBuilder subject(String name) {
        return new CertificateBuilder()
                .ecp256()
                .subject("CN=" + name)
                .notAfter(Instant.now().plus(90, ChronoUnit.DAYS));
    }

    /** The transport of a host or client: mutual TLS if the directory has certificates, and otherwise plaintext. */
    static TransportFactory transport(Path directory, String name) {
        Path ca = directory.resolve("ca.pem");
        return NettyTransport.factory(
                Files.exists(ca)
                        ? NettyTransportConfig.mutualTls(
                                ca, directory.resolve(name + ".pem"), directory.resolve(name + ".key"))
                        : NettyTransportConfig.loopback());
    }
}
