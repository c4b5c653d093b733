package io.flotilla.shards.partition;

/** A call would need heap in proportion to its key. Every replica throws it alike. */
final class KeyTooLarge extends OutsideLimits {
    private static final long serialVersionUID = 1;

    KeyTooLarge(String message) {
        super(message);
    }
}
