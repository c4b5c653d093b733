package io.flotilla.server.training;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** What all training runs share. Without load, a cache has no method profiles, and shortens only the start. */
public final class TrainingLoad {
    public static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final Duration LENGTH = Duration.ofMillis(2_500);
    private static final int CALLS_AT_ONCE = 64;

    private TrainingLoad() {}

    /** Makes numbered calls for a few seconds, and throws if one fails. */
    public static void run(IntFunction<CompletableFuture<?>> call) {
        long startNs = System.nanoTime();
        for (int next = 0; next == 0 || System.nanoTime() - startNs < LENGTH.toNanos(); next += CALLS_AT_ONCE) {
            IntStream.range(next, next + CALLS_AT_ONCE).mapToObj(call).toList().forEach(CompletableFuture::join);
        }
    }

    /** Returns addresses on the loopback interface whose ports were free. */
    public static List<String> freeAddresses(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < count) {
                sockets.add(new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1")));
            }
            return sockets.stream()
                    .map(socket -> "127.0.0.1:" + socket.getLocalPort())
                    .toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }
}
