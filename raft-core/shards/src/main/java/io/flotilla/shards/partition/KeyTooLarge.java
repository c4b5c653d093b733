package io.flotilla.shards.partition;

import java.util.Arrays;

/** A call would need heap in proportion to its key. Every replica throws it alike. */
public final class KeyTooLarge extends OutsideLimits {
    private static final long serialVersionUID = 1;

    /** The calls that have a limit. Their codes are stored. */
    enum Call {
        CLEAR(0, "clear()"),
        TIMERS(1, "timers()"),
        TERMS(2, "terms()");

        final int code;
        final String method;

        Call(int code, String method) {
            this.code = code;
            this.method = method;
        }

        static Call of(long code) {
            return Arrays.stream(values())
                    .filter(call -> call.code == code)
                    .findFirst()
                    .orElseThrow();
        }
    }

    public final Call call;

    KeyTooLarge(Call call, String message) {
        super(message);
        this.call = call;
    }
}
