package io.flotilla.shards.partition;

/** An argument is outside its limits. Every replica throws it alike, so it can reject the command. */
public class OutsideLimits extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    public OutsideLimits(String message) {
        super(message);
    }
}
