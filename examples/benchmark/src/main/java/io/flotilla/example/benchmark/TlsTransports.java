package io.flotilla.example.benchmark;

import io.flotilla.spi.TransportException;
import io.flotilla.spi.TransportFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/** Transports with mutual TLS, whose certificates come from a CA that exists for one run. */
final class TlsTransports {
    private TlsTransports() {}

    /** Writes the PEM files to {@code directory}, which must exist. */
    static TransportFactory factory(Path directory) {
        X509Bundle authority = newAuthority();
        return (deployment, hostId, address, clock) -> {
            NettyTransportConfig config;
            try {
                X509Bundle own = new CertificateBuilder()
                        .ecp256()
                        .notAfter(inAYear())
                        .subject("CN=" + hostId)
                        .addSanUriName("flotilla://" + deployment + "/" + hostId)
                        .addSanIpAddress("127.0.0.1")
                        .buildIssuedBy(authority);
                config = NettyTransportConfig.mutualTls(
                        Files.writeString(directory.resolve(hostId + "-ca.pem"), authority.getCertificatePEM()),
                        Files.writeString(directory.resolve(hostId + ".pem"), own.getCertificatePEM()),
                        Files.writeString(directory.resolve(hostId + ".key"), own.getPrivateKeyPEM()));
            } catch (Exception e) {
                throw new TransportException("cannot issue a certificate for " + hostId + ": " + e, e);
            }
            return NettyTransport.factory(config).create(deployment, hostId, address, clock);
        };
    }

    private static Instant inAYear() {
        return Instant.now().plus(Duration.ofDays(365));
    }

    private static X509Bundle newAuthority() {
        try {
            return new CertificateBuilder()
                    .ecp256()
                    .notAfter(inAYear())
                    .subject("CN=benchmark")
                    .setIsCertificateAuthority(true)
                    .buildSelfSigned();
        } catch (Exception e) {
            throw new IllegalStateException("cannot create a CA", e);
        }
    }
}
