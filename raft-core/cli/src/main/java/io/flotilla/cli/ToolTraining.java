package io.flotilla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;

/**
 * The training run of the tool's AOT cache. It calls a port of its own that never answers, because a server would fill
 * the cache with classes that every command would then load.
 */
final class ToolTraining {
    private ToolTraining() {}

    public static void main(String[] args) throws IOException {
        PrintWriter out = new PrintWriter(System.out, true, UTF_8);
        Flotilla.turnOffLog();
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
            String seeds = "--seeds=127.0.0.1:" + silent.getLocalPort();
            Flotilla.run(new String[] {"status", seeds, "--timeout=500ms"}, Map.of(), out, out);
        }
        Flotilla.run(new String[] {"--help"}, Map.of(), out, out);
    }
}
