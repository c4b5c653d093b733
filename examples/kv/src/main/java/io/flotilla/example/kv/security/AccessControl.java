package io.flotilla.example.kv.security;

import io.flotilla.example.kv.api.Caller;
import io.flotilla.example.kv.api.Role;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps a bearer token or a verified client certificate to a role. Thread safe. */
public final class AccessControl {
    /** Lets every client do everything. */
    public static final AccessControl OPEN =
            new AccessControl(null, "", new AccessRules(Map.of(), Map.of(), List.of()));

    /** The remedy for each of {@link #warnings}. */
    public static final String WARNING_REMEDY = "write only the common name, unless it really has them";

    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);
    private static final String BEARER = "Bearer ";
    private static final Integer URI_NAME = 6;

    private final @Nullable Path file;
    private final String nodePrefix;
    private volatile AccessRules rules;
    private volatile String problem = "";

    private AccessControl(@Nullable Path file, String deployment, AccessRules rules) {
        this.file = file;
        this.nodePrefix = "flotilla://" + deployment + "/";
        this.rules = rules;
        rules.warnings().forEach(AccessControl::log);
    }

    /** Reads an auth file; null gives {@link #OPEN}. Certificates of the deployment's nodes have the admin role. */
    public static AccessControl of(@Nullable Path file, String deployment) throws IOException {
        return file == null ? OPEN : new AccessControl(file, deployment, AccessRules.read(file));
    }

    /** Reads the file again. If it is invalid, the previous rules stay. Blocks. */
    public void reload() {
        if (file == null) {
            return;
        }
        try {
            AccessRules read = AccessRules.read(file);
            if (!read.warnings().equals(rules.warnings())) {
                read.warnings().forEach(AccessControl::log);
            }
            rules = read;
            problem = "";
        } catch (IOException e) {
            String now = "auth.file cannot be reloaded: " + e.getMessage();
            if (!now.equals(problem)) {
                LOG.error("{}; the previous rules stay in effect", now);
            }
            problem = now;
        }
    }

    /** Why the last reload failed; empty if it did not. */
    public String problem() {
        return problem;
    }

    /** Describes the rules in effect that are probably mistakes. */
    public List<String> warnings() {
        return List.copyOf(rules.warnings());
    }

    private static void log(String warning) {
        LOG.warn("{}; {}", warning, WARNING_REMEDY);
    }

    /**
     * Identifies a client. A token takes precedence over a certificate.
     *
     * @param authorization the HTTP header, or null
     */
    public Caller identify(@Nullable String authorization, Channel channel) {
        if (file == null) {
            return Caller.UNRESTRICTED;
        }
        if (authorization != null) {
            return authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
                    ? rules.byTokenHash()
                            .getOrDefault(
                                    AccessRules.hash(authorization
                                            .substring(BEARER.length())
                                            .strip()),
                                    Caller.UNKNOWN)
                    : Caller.UNKNOWN;
        }
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        try {
            return tls == null
                    ? Caller.UNKNOWN
                    : identify((X509Certificate) tls.engine().getSession().getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException | CertificateParsingException | InvalidNameException e) {
            return Caller.UNKNOWN;
        }
    }

    Caller identify(X509Certificate certificate) throws CertificateParsingException, InvalidNameException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        for (List<?> name : names == null ? List.<List<?>>of() : names) {
            // A longer path names no node: flotilla://DEPLOYMENT/client/NAME is a client of the Raft port.
            if (URI_NAME.equals(name.get(0))
                    && name.get(1) instanceof String uri
                    && uri.startsWith(nodePrefix)
                    && uri.indexOf('/', nodePrefix.length()) < 0) {
                return new Caller("node:" + uri.substring(nodePrefix.length()), Role.ADMIN);
            }
        }
        for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
            if (part.getType().equals("CN")) {
                return rules.byCommonName().getOrDefault(part.getValue().toString(), Caller.UNKNOWN);
            }
        }
        return Caller.UNKNOWN;
    }
}
