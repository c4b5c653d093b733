package io.flotilla;

/** Whether a failed request may have taken effect. */
public enum Outcome {
    /** The command was not and will not be applied. It is safe to retry. */
    NOT_APPLIED,
    /** The command may have been applied, or may still be applied later. */
    UNKNOWN,
    /** The command was applied, but its result is not available. */
    APPLIED
}
