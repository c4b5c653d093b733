package io.flotilla.example.chaos.fault;

import io.flotilla.example.chaos.Deployment;
import java.io.IOException;
import java.util.Random;

/** A fault that can be injected and healed. Used only by the nemesis thread. */
public interface Fault {
    /** Returns the name in the results, such as {@code kill}. */
    String kind();

    /** Returns why this machine does not support the fault; empty if it does. */
    default String skipReason(Deployment deployment) {
        return "";
    }

    /**
     * Injects the fault.
     *
     * @param random for choices such as the victim
     * @return a description for the log
     */
    String inject(Deployment deployment, Random random) throws IOException;

    /**
     * Heals the fault, without waiting for the nodes to recover.
     *
     * @throws Violation if a safety property was violated
     */
    void heal(Deployment deployment) throws IOException, Violation;

    /** A violation of a safety property. */
    final class Violation extends Exception {
        private static final long serialVersionUID = 1;

        public Violation(String message) {
            super(message);
        }
    }
}
