package io.flotilla.example.ondisk.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.ondisk.ThriftBytes;
import io.flotilla.example.ondisk.node.Flags;
import io.flotilla.example.ondisk.node.Program;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Pipelines attributes to the plain server, and prints the mean time per request. */
public final class PlainClient {
    private static final String USAGE = """
            [-server 127.0.0.1:25701] [-threads 1] [-connections 1] [-requests 1]
              -connections is per thread; -requests is per connection""";

    private static final int DISTINCT_ATTRIBUTES = 1000;

    private PlainClient() {}

    public static void main(String[] arguments) {
        Program.run(arguments, USAGE, all -> {
            Flags flags = Flags.parse(
                    all, Map.of("server", "127.0.0.1:25701", "threads", "1", "connections", "1", "requests", "1"));
            Load load = Load.of(flags);
            print(load, run(flags.text("server"), load));
        });
    }

    /** Returns the elapsed microseconds per request, over all connections. */
    static double run(String server, Load load) throws IOException, InterruptedException {
        List<RaftAttribute> attributes = new RandomAttributes(1).next(Math.min(DISTINCT_ATTRIBUTES, load.requests()));
        long ns = load.run(List.of(server), (socket, connection) -> exchange(socket, attributes, load.requests()));
        return ns / 1e3 / load.total();
    }

    private static void exchange(Socket socket, List<RaftAttribute> attributes, int requests) throws IOException {
        CompletableFuture<Void> sending = CompletableFuture.runAsync(
                () -> send(socket, attributes, requests), task -> new Thread(task, "send").start());
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        for (int i = 0; i < requests; i++) {
            byte[] answer = Frame.read(in);
            if (answer == null || !new String(answer, UTF_8).equals("done")) {
                throw new IOException(
                        "the server answered " + (answer == null ? "nothing" : new String(answer, UTF_8)));
            }
        }
        sending.join();
    }

    private static void send(Socket socket, List<RaftAttribute> attributes, int requests) {
        try {
            OutputStream out = new BufferedOutputStream(socket.getOutputStream());
            for (int i = 0; i < requests; i++) {
                Frame.write(out, ThriftBytes.encode(attributes.get(i % attributes.size())));
                out.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void print(Load load, double microseconds) {
        System.out.printf(
                Locale.ROOT,
                "线程数：%d, 每个线程连接数：%d, 请求次数：%d, 平均耗时：%.1f us/op%n",
                load.threads(),
                load.connections(),
                load.requests(),
                microseconds);
        System.out.printf(
                Locale.ROOT,
                "threads: %d, connections per thread: %d, requests: %d, average: %.1f us/op%n",
                load.threads(),
                load.connections(),
                load.requests(),
                microseconds);
    }
}
