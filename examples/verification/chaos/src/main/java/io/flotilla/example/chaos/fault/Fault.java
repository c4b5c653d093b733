package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.TargetCluster;
import java.io.IOException;
import java.util.Random;

/**
 * A fault that can be injected and healed. Used only by the nemesis thread.
 *
 * @param <C> the kind of cluster that it applies to
 */
public interface Fault<C extends TargetCluster> {
    /** Returns the name in the results, such as {@code kill}. */
    String kind();

    /** Returns why this machine does not support the fault; empty if it does. */
    default String skipReason(C cluster) {
        return "";
    }

    /**
     * Injects the fault.
     *
     * @param random for choices such as the victim
     * @return a description for the log
     */
    String inject(C cluster, Random random) throws IOException;

    /**
     * Heals the fault, without waiting for the nodes to recover.
     *
     * @throws Violation if a safety property was violated
     */
    void heal(C cluster) throws IOException, Violation;

    /** A violation of a safety property. */
    final class Violation extends Exception {
        private static final long serialVersionUID = 1;

        public Violation(String message) {
            super(message);
        }
    }
}
