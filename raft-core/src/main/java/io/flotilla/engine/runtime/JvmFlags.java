package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import org.agrona.DirectBuffer;

/** Checks at startup for the JVM flag that Agrona needs for memory access, before Agrona can fail without it. */
public final class JvmFlags {
    private static final String NEEDED = "jdk.internal.misc";

    private JvmFlags() {}

    /** @throws FlotillaException.InvalidRequest naming the flag, if this JVM was started without it */
    public static void require() {
        Module agrona = DirectBuffer.class.getModule();
        if (!isOpenTo(agrona)) {
            throw new FlotillaException.InvalidRequest("this JVM was started without the flag that Flotilla needs:"
                    + " --add-opens java.base/jdk.internal.misc="
                    + (agrona.isNamed() ? agrona.getName() : "ALL-UNNAMED")
                    + " (for a runnable jar, the line Add-Opens:"
                    + " java.base/jdk.internal.misc in its manifest)");
        }
    }

    static boolean isOpenTo(Module module) {
        return Object.class.getModule().isExported(NEEDED, module);
    }
}
