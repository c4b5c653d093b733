package io.flotilla.engine.runtime;

import io.flotilla.FlotillaException;
import java.lang.reflect.Field;
import org.agrona.DirectBuffer;

/**
 * Checks at startup for the JVM flag that Agrona 2 needs for memory access, before Agrona can fail without it. The
 * library also runs on Agrona 1.23, which needs no flag.
 */
public final class JvmFlags {
    private static final String NEEDED = "jdk.internal.misc";

    private JvmFlags() {}

    /** @throws FlotillaException.InvalidRequest naming the flag, if it is needed and missing */
    public static void require() {
        Module agrona = DirectBuffer.class.getModule();
        if (!isOpenTo(agrona) && isAgrona2()) {
            throw new FlotillaException.InvalidRequest("this JVM was started without the flag that Agrona 2 needs:"
                    + " --add-opens java.base/jdk.internal.misc="
                    + (agrona.isNamed() ? agrona.getName() : "ALL-UNNAMED")
                    + " (for a runnable jar, the line Add-Opens:"
                    + " java.base/jdk.internal.misc in its manifest). Add it, or depend on org.agrona:agrona:1.23.1,"
                    + " which needs no flag");
        }
        if (deniesUnsafe()) {
            throw new FlotillaException.InvalidRequest(
                    "this JVM denies the memory access of sun.misc.Unsafe, which Agrona"
                            + " and LMDB need; start it with --sun-misc-unsafe-memory-access=allow");
        }
    }

    /** It tries a call, because a later JDK denies the access without any flag. */
    private static boolean deniesUnsafe() {

        try {
            Class<?> type = Class.forName("sun.misc.Unsafe");
            Field instance = type.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            var unused = type.getMethod("arrayBaseOffset", Class.class).invoke(instance.get(null), byte[].class);
            return false;
        } catch (ReflectiveOperationException | RuntimeException e) {
            return e.getCause() instanceof UnsupportedOperationException;
        }
    }

    static boolean isOpenTo(Module module) {
        return Object.class.getModule().isExported(NEEDED, module);
    }

    private static boolean isAgrona2() {
        return DirectBuffer.class.getResource("UnsafeApi.class") != null;
    }
}
