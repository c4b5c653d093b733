package io.flotilla.example.kv;

import static io.flotilla.server.training.TrainingLoad.TIMEOUT;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.server.training.TrainingLoad;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The training run of the AOT cache: three nodes in this process, under a load over HTTP and Thrift. */
final class KvTraining {
    private static final int NODES = 3;
    private static final int KEYS = 1_000;
    private static final int REQUESTS_PER_CONNECTION = 4;
    private static final long PAUSE_MS = 20;
    private static final String VALUE = "v".repeat(1_024);

    private KvTraining() {}

    /** @param args a scratch directory */
    public static void main(String[] args) throws Exception {
        List<String> addresses = TrainingLoad.freeAddresses(NODES);
        List<KvNode> nodes = new ArrayList<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            try {
                for (int i = 0; i < NODES; i++) {
                    nodes.add(KvNode.start(KvConfigReader.read(List.of(
                            "--host.id=n" + i,
                            "--members=n0=%s,n1=%s,n2=%s".formatted(addresses.toArray()),
                            "--http.port=0",
                            "--thrift.port=0",
                            "--data.dir=" + Path.of(args[0], "n" + i).toAbsolutePath()))));
                }
                for (KvNode node : nodes) {
                    awaitReady(node);
                }
                load(nodes, threads);
            } finally {
                nodes.forEach(node -> threads.execute(node::close)); // in turn, the last would wait for a quorum
            }
        }
    }

    private static void awaitReady(KvNode node) throws IOException, InterruptedException {
        long startNs = System.nanoTime();
        while (!send(node, List.of(request("GET /readyz", ""))).startsWith("HTTP/1.1 200")) {
            if (System.nanoTime() - startNs > TIMEOUT.toNanos()) {
                throw new IOException(
                        "a node did not become ready: " + send(node, List.of(request("GET /readyz", ""))));
            }
            Thread.sleep(PAUSE_MS);
        }
    }

    private static void load(List<KvNode> nodes, ExecutorService threads) {
        byte[] value = VALUE.getBytes(US_ASCII);
        try (KvClient client = KvClient.connect("127.0.0.1:" + nodes.getFirst().thriftPort())) {
            TrainingLoad.run(n -> switch (n % 4) {
                case 0 -> client.put("key-" + n % KEYS, value);
                case 1 -> client.get("key-" + (n - 1) % KEYS, true);
                default -> CompletableFuture.runAsync(() -> putAndGet(nodes.get(n % NODES), n % KEYS), threads);
            });
        }
    }

    private static void putAndGet(KvNode node, int key) {
        List<String> requests = new ArrayList<>();
        while (requests.size() < REQUESTS_PER_CONNECTION) {
            requests.add(request("POST /raft/key", "key=http-" + key + "&val=" + VALUE));
            requests.add(request("GET /raft/key?sync=true&key=http-" + key, ""));
        }
        String answers = send(node, requests);
        if (answers.split("HTTP/1.1 200", -1).length <= requests.size()) {
            throw new IllegalStateException("a request has failed: " + answers);
        }
    }

    private static String request(String line, String body) {
        return line + " HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/x-www-form-urlencoded\r\n"
                + "content-length: " + body.length() + "\r\n\r\n" + body;
    }

    /** Uses a socket, so that the cache has no classes of an HTTP client. */
    private static String send(KvNode node, List<String> requests) {
        String last = requests.getLast().replaceFirst("\r\n", "\r\nconnection: close\r\n");
        String all = String.join("", requests.subList(0, requests.size() - 1)) + last;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.httpPort())) {
            socket.getOutputStream().write(all.getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
