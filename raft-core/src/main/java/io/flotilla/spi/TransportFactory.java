package io.flotilla.spi;

/** Creates a host's transport. */
public interface TransportFactory {
    /**
     * Creates a transport. It does not bind {@code listenAddress} until {@link Transport#start}.
     *
     * @param deployment the deployment name, which certificates must carry
     * @param hostId this host's id, which its certificate must carry
     * @param listenAddress {@code host:port}; port 0 selects a free port
     * @param clock the clock for backoff and deadlines
     * @throws TransportException if settings conflict or files are unusable
     */
    Transport create(String deployment, String hostId, String listenAddress, Clock clock) throws TransportException;

    /**
     * Creates the transport of a client.
     *
     * @param deployment the deployment name, which the certificates of the client and the servers must carry
     * @throws TransportException if settings conflict or files are unusable. The default always throws it
     */
    default ClientTransport createClient(String deployment, Clock clock) throws TransportException {
        throw new TransportException(
                getClass().getName() + " has no transport for clients; use NettyTransport.factory", null);
    }
}
