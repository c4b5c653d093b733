package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The running host processes. One thread starts and stops them; any thread may call them. */
public final class Hosts implements AutoCloseable {
    public static final List<String> IDS = List.of("h1", "h2", "h3", "h4", "h5");
    public static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final long RETRY_PAUSE_NS = 50_000_000;

    private final Class<?> mainClass;
    private final Path directory;
    private final Launcher<HostProcess> launcher = new Launcher<>();
    private final Map<String, String> addresses = new TreeMap<>();
    private final Map<String, HostProcess> serving = new ConcurrentSkipListMap<>();

    public Hosts(Class<?> mainClass, Path directory) throws IOException {
        this.mainClass = mainClass;
        this.directory = Files.createDirectories(directory);
    }

    /** Starts or restarts hosts, and gives all hosts the new addresses. */
    public void start(List<String> ids) throws IOException {
        Map<String, HostProcess> all = new TreeMap<>(serving);
        for (String id : ids) {
            all.put(id, launcher.add(new HostProcess(mainClass, id, directory)));
        }
        all.forEach((id, process) -> addresses.put(id, process.call("address")));
        String peers = addresses.entrySet().stream()
                .map(peer -> peer.getKey() + "=" + peer.getValue())
                .collect(Collectors.joining(" "));
        all.values().forEach(process -> process.call("peers", peers));
        serving.putAll(all);
    }

    public HostProcess get(String id) {
        return Objects.requireNonNull(serving.get(id), id);
    }

    /** Sends no more requests to a host, and returns its process. */
    public HostProcess remove(String id) {
        return Objects.requireNonNull(serving.remove(id), id);
    }

    public List<String> ids() {
        return List.copyOf(serving.keySet());
    }

    public HostProcess any() {
        List<HostProcess> all = List.copyOf(serving.values());
        return all.get(ThreadLocalRandom.current().nextInt(all.size()));
    }

    /** Repeats an idempotent call until it succeeds. Throws its last failure after {@link #TIMEOUT}. */
    public static <T> T retry(Supplier<T> call) {
        long startNs = System.nanoTime();
        while (true) {
            try {
                return call.get();
            } catch (CompletionException e) {
                if (System.nanoTime() - startNs > TIMEOUT.toNanos()
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(RETRY_PAUSE_NS);
            }
        }
    }

    @Override
    public void close() {
        launcher.close();
    }
}
