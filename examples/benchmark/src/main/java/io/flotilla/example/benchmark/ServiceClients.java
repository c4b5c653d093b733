package io.flotilla.example.benchmark;

import static io.flotilla.example.benchmark.ServiceCluster.TIMEOUT;

import io.flotilla.ClusterClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A client process of {@link ServiceBench}. The arguments are a server's settings, the job, and its size. */
public final class ServiceClients {
    private static final int WINDOW = 32;
    private static final byte[] COMMAND = new byte[128];

    private ServiceClients() {}

    public static void main(String[] arguments) {
        Path settings = Path.of(arguments[0]);
        int count = Integer.parseInt(arguments[2]);
        if (arguments[1].equals("write")) {
            System.out.println(write(settings, count));
        } else {
            List<ClusterClient> clients = connect(settings, count);
            writeOnce(clients);
            IntStream.range(0, count / 2).parallel().forEach(i -> clients.get(i).close());
            Runtime.getRuntime().halt(0); // the other half is never closed
        }
    }

    static List<ClusterClient> connect(Path settings, int count) {
        return IntStream.range(0, count)
                .parallel()
                .mapToObj(any -> ServiceCluster.connect(settings))
                .toList();
    }

    /** All clients write at once, each in its own session. Throws if one fails. */
    static void writeOnce(List<ClusterClient> clients) {
        clients.stream()
                .map(client -> client.propose(1, COMMAND, TIMEOUT))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Returns the most threads that the client had at once, and its live heap in bytes. */
    private static String write(Path settings, int writes) {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        Set<String> most = new TreeSet<>();
        try (ClusterClient client = ServiceCluster.connect(settings)) {
            List<CompletableFuture<?>> window = new ArrayList<>();
            for (int i = 0; i < writes; i++) {
                window.add(client.propose(1, COMMAND, TIMEOUT));
                if (window.size() == WINDOW) {
                    window.remove(0).join();
                }
                if (i % 1_000 == 0) {
                    Set<String> now = new TreeSet<>();
                    Thread.getAllStackTraces().keySet().stream()
                            .filter(thread -> !before.contains(thread))
                            .forEach(thread -> now.add(thread.getName() + "#" + thread.threadId()));
                    most = now.size() > most.size() ? now : most;
                }
            }
            window.forEach(CompletableFuture::join);
            return most.size() + " " + Meter.heapAfterCollection() + " " + String.join(",", most);
        }
    }
}
