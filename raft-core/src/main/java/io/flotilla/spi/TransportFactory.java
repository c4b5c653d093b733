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
}
