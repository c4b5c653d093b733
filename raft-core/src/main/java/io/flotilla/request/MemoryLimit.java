package io.flotilla.request;

/** A limit on the bytes of proposals in flight. Proposals use it through {@link Proposal#chargeTo}. Thread safe. */
public interface MemoryLimit {
    /** Counts {@code bytes}. Returns false, and counts nothing, if they do not fit. */
    boolean admit(long bytes);

    /** Gives back bytes that {@link #admit} has counted. */
    void release(long bytes);
}
