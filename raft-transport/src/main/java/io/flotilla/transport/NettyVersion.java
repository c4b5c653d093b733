package io.flotilla.transport;

import io.flotilla.spi.TransportException;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.internal.PlatformDependent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks the Netty version on the class path. Other libraries often bring in older Netty modules. */
final class NettyVersion {
    private static final String TITLE = "Netty/";
    private static final int MAJOR = 4;
    private static final int MINOR = 2;

    private NettyVersion() {}

    /** @throws TransportException naming every module that is too old */
    static void requireSupported() throws TransportException {
        List<String> old = new ArrayList<>();
        for (Class<?> each : List.of(PlatformDependent.class, ByteBuf.class, EventLoop.class, SslHandler.class)) {
            Package part = each.getPackage();
            String problem = describeIfTooOld(part.getImplementationTitle(), part.getImplementationVersion());
            if (problem != null) {
                old.add(problem);
            }
        }
        if (!old.isEmpty()) {
            throw refusal(String.join(", ", old), null);
        }
    }

    /** The error for a missing Netty class or method. */
    static TransportException missing(LinkageError cause) {
        return refusal("a Netty without " + cause.getMessage(), cause);
    }

    /**
     * The jar's title and version if it is an older Netty. Null otherwise, or if they are unknown, as in an uber jar.
     */
    static @Nullable String describeIfTooOld(@Nullable String title, @Nullable String version) {
        if (title == null || version == null || !title.startsWith(TITLE)) {
            return null;
        }
        String[] numbers = version.split("\\.", 3);
        if (numbers.length < 2 || !numbers[0].matches("[0-9]{1,4}") || !numbers[1].matches("[0-9]{1,4}")) {
            return null;
        }
        int major = Integer.parseInt(numbers[0]);
        boolean old = major < MAJOR || (major == MAJOR && Integer.parseInt(numbers[1]) < MINOR);
        return old ? title + " " + version : null;
    }

    private static TransportException refusal(String found, @Nullable LinkageError cause) {
        return new TransportException(
                "this program has " + found + ", and Flotilla needs " + MAJOR + "." + MINOR
                        + " or later of every Netty module: import one io.netty:netty-bom of such a version in the build (mvn"
                        + " dependency:tree shows which dependency needs the older one), or use flotilla-raft-transport-shaded, which"
                        + " bundles its own Netty. It must replace flotilla-raft-transport, so a POM with flotilla-server needs:\n"
                        + shadedDependencies(),
                cause);
    }

    private static String shadedDependencies() {
        String version = NettyVersion.class.getPackage().getImplementationVersion();
        return """
                <dependency>
                  <groupId>io.flotilla</groupId><artifactId>flotilla-server</artifactId><version>%1$s</version>
                  <exclusions>
                    <exclusion><groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport</artifactId></exclusion>
                  </exclusions>
                </dependency>
                <dependency>
                  <groupId>io.flotilla</groupId><artifactId>flotilla-raft-transport-shaded</artifactId><version>%1$s</version>
                </dependency>
                """.formatted(version == null ? "${flotilla.version}" : version);
    }
}
