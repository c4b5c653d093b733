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
import java.net.Socket;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Writes attributes to the Raft servers, one at a time on each connection, and prints the latencies. */
public final class RaftClient {
    private static final String SERVERS = "127.0.0.1:25700,127.0.0.1:25800,127.0.0.1:25900";
    private static final String USAGE = "[-servers " + SERVERS + """
            ] [-threads 6] [-connections 1] [-requests 1000]
              every thread has so many connections, and each of those writes so many attributes, one after another""";

    private static final int DIGITS = 3;

    private RaftClient() {}

    /**
     * The result of a run.
     *
     * @param times write latencies in nanoseconds
     */
    record Outcome(Load load, long ns, long errors, Histogram times) {
        double microsecondsAt(double percentile) {
            return times.getValueAtPercentile(percentile) / 1e3;
        }
    }

    public static void main(String[] arguments) {
        Program.run(arguments, USAGE, all -> {
            Flags flags = Flags.parse(
                    all, Map.of("servers", SERVERS, "threads", "6", "connections", "1", "requests", "1000"));
            print(run(List.of(flags.text("servers").split(",", -1)), Load.of(flags), System.nanoTime()));
        });
    }

    static Outcome run(List<String> servers, Load load, long seed) throws IOException, InterruptedException {
        Histogram times = new ConcurrentHistogram(DIGITS);
        LongAdder errors = new LongAdder();
        long ns = load.run(servers, (socket, connection) -> {
            RandomAttributes attributes = new RandomAttributes(seed + connection);
            DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            for (int i = 0; i < load.requests(); i++) {
                RaftAttribute attribute = attributes.next();
                long start = System.nanoTime();
                if (!upsert(socket, in, attribute)) {
                    errors.increment();
                }
                times.recordValue(System.nanoTime() - start);
            }
        });
        return new Outcome(load, ns, errors.sum(), times);
    }

    private static boolean upsert(Socket socket, DataInputStream in, RaftAttribute attribute) throws IOException {
        OutputStream out = new BufferedOutputStream(socket.getOutputStream());
        Frame.write(out, new Message("upsert", ThriftBytes.encode(attribute)).encode());
        out.flush();
        byte[] frame = Frame.read(in);
        if (frame == null) {
            throw new IOException("the server closed the connection");
        }
        byte[] answer = Message.decode(frame).payload();
        boolean written = answer.length > 0 && answer[0] == Message.OK;
        if (!written) {
            System.err.println("write failed: " + new String(answer, UTF_8));
        }
        return written;
    }

    private static void print(Outcome run) {
        print(
                run,
                "总次数: %d, 错误数: %d, 线程数: %d, 每个线程连接数: %d, 请求次数: %d%n",
                "最小值: %dus, 最大值: %dus, 中间值: %.1fus%n",
                "75百分位: %.1fus, 90百分位: %.1fus, 95百分位: %.1fus, 99百分位: %.1fus%n");
        print(
                run,
                "total: %d, errors: %d, threads: %d, connections per thread: %d, requests: %d%n",
                "lowest: %dus, highest: %dus, mean: %.1fus%n",
                "75th percentile: %.1fus, 90th: %.1fus, 95th: %.1fus, 99th: %.1fus%n");
    }

    private static void print(Outcome run, String counts, String range, String percentiles) {
        Load load = run.load();
        Histogram times = run.times();
        System.out.printf(
                Locale.ROOT, counts, load.total(), run.errors(), load.threads(), load.connections(), load.requests());
        System.out.printf(
                Locale.ROOT, range, times.getMinValue() / 1000, times.getMaxValue() / 1000, times.getMean() / 1e3);
        System.out.printf(
                Locale.ROOT,
                percentiles,
                run.microsecondsAt(75),
                run.microsecondsAt(90),
                run.microsecondsAt(95),
                run.microsecondsAt(99));
    }
}
