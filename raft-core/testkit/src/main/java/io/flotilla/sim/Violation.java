package io.flotilla.sim;

/** An invariant was violated, which ends the simulation. */
public final class Violation extends AssertionError {
    private static final long serialVersionUID = 1L;

    /** @param invariant an {@link io.flotilla.sim.check.Invariant} or the name of a custom rule */
    public Violation(String invariant, String what) {
        super(invariant + ": " + what);
    }
}
