package io.flotilla.replica;

import io.flotilla.request.ReadRequest;
import io.flotilla.rsm.ReplicaMachine;

/** What lookups need from their step worker. Any thread may call the methods that this interface declares. */
public interface LookupServices extends Responder {
    HostResources host();

    /** Reads the real monotonic clock. */
    long clockNs();

    /** Returns a read to its replica, after a lookup of {@code machine} has signalled "not yet". */
    void onNotYet(ReplicaMachine machine, ReadRequest read);
}
