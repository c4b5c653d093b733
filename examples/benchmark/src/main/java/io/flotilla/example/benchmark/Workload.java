package io.flotilla.example.benchmark;

import java.util.Locale;

/** The kind of load. */
enum Workload {
    /** Proposals in a closed loop. */
    WRITE,
    /** Linearizable reads in a closed loop. */
    READ,
    /** Groups that do nothing. */
    IDLE;

    /** The name used on the command line and in results. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** @throws IllegalArgumentException if the label is unknown */
    static Workload ofLabel(String label) {
        for (Workload workload : values()) {
            if (workload.label().equals(label)) {
                return workload;
            }
        }
        throw new IllegalArgumentException("unknown workload \"" + label + "\"; expected write, read or idle");
    }
}
