package io.flotilla.example.kv.security;

import io.flotilla.example.kv.server.ServerTls;
import io.netty.channel.ChannelPipeline;
import org.jspecify.annotations.Nullable;

/**
 * What protects a port for clients.
 *
 * @param tls closed with the server; null for plaintext
 */
public record PortSecurity(@Nullable ServerTls tls, AccessControl access) {
    /** Plaintext without access control. */
    public static final PortSecurity NONE = new PortSecurity(null, AccessControl.OPEN);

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
