package io.flotilla.shards.partition;

/** Ends a call that its group cannot run yet. The call is undone, even if it catches this exception. */
public final class MustWait extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public MustWait(String reason) {
        super(reason + "; this call is undone");
    }
}
