package io.flotilla.sim.fleet;

/**
 * The share of the committed commands that were cut into parts.
 *
 * @param runs the number of fleet runs that were counted
 */
public record CutShare(long runs, long committed, long cut) {
    CutShare plus(CutShare other) {
        return new CutShare(runs + other.runs, committed + other.committed, cut + other.cut);
    }

    @Override
    public String toString() {
        return cut + " of " + committed + " committed commands were cut into parts ("
                + 100 * cut / Math.max(1, committed) + " %)";
    }
}
