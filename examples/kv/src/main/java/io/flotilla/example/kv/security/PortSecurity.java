package io.flotilla.example.kv.security;

import io.flotilla.example.kv.server.ServerTls;
import io.netty.channel.ChannelPipeline;
import org.jspecify.annotations.Nullable;

/**
 * The TLS and access control of a client port.
 *
 * @param tls closed with the server; null for plaintext
 * @param hosts applies to HTTP only
 */
public record PortSecurity(@Nullable ServerTls tls, AccessControl access, AllowedHosts hosts) {
    /** Plaintext without access control. */
    public static final PortSecurity NONE = new PortSecurity(null, AccessControl.OPEN);

    /** Allows every Host name. */
    public PortSecurity(@Nullable ServerTls tls, AccessControl access) {
        this(tls, access, AllowedHosts.ANY);
    }

    /** Adds the TLS handler, if any, to a new connection. */
    public void install(ChannelPipeline pipeline) {
        if (tls != null) {
            pipeline.addLast(tls.handler(pipeline.channel()));
        }
    }

    public void close() {
        if (tls != null) {
            tls.close();
        }
    }
}
