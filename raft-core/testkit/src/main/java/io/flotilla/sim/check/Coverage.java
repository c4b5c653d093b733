package io.flotilla.sim.check;

/** Situations that a run counts, so that a test can require that its seeds reach them. */
public enum Coverage {
    /** A session command was committed again after it had run. */
    DUPLICATE_COMMITTED,
    /** A session command was committed too late to run. */
    EXPIRED_COMMITTED,
    /** A repeated session command returned a result. */
    REPEAT_ANSWERED,
    /** A full replica installed a snapshot in a group with open sessions. */
    SESSIONS_INSTALLED,
    /** A leader that is no quorum by itself served a linearizable read without receiving a frame. */
    LEASE_READ,
    /** Entries were committed whose quorum needed a witness. */
    WITNESS_COMMIT,
    /** A witness installed a snapshot. */
    WITNESS_INSTALL,
    /** A read on a witness failed. */
    WITNESS_READ_REFUSED
}
