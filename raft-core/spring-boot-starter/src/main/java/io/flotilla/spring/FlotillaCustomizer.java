package io.flotilla.spring;

import io.flotilla.config.ClientConfig;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.ShardService;

/**
 * A bean that sets the options that have no property. The starter calls all such beans once, in their order, on the
 * thread that starts the context, and after it has applied the properties. A method must not keep its builder. An
 * exception fails the start.
 */
public interface FlotillaCustomizer {
    /** Adjusts a server's service, such as the timeout of its sink. */
    default void customizeService(ShardService.Builder service) {}

    /** Adjusts a server, such as the configuration of its host. */
    default void customizeServer(ClusterServer.Builder server) {}

    /** Adjusts a client, such as its largest message. */
    default void customizeClient(ClientConfig.Builder client) {}
}
