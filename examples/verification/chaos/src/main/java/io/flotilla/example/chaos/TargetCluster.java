package io.flotilla.example.chaos;

import java.io.IOException;

/** The processes under test, as the workload and the nemesis use them. {@link #close} may come from any thread. */
public interface TargetCluster {
    /** Starts every process, and waits until the cluster is ready. */
    void start() throws IOException;

    /** Clears the faults of all links. */
    void heal();

    /**
     * Waits until every process can serve every group.
     *
     * @throws IOException on timeout
     */
    void awaitReady() throws IOException;

    /** Returns the number of places to which a client can send an operation. */
    int endpoints();

    /** Returns a client that records its operations as {@code process}. */
    Client client(long process, Recorder recorder);

    /** Whether a read returns this value. It is not recorded. Retries failures until {@code untilNs}. */
    boolean reads(int endpoint, String key, String value, long untilNs);

    /**
     * Kills every process. Idempotent.
     *
     * @param keep whether to keep the directory
     */
    void close(boolean keep);
}
