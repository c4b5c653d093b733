package io.flotilla.example.benchmark.jmh;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.ondisk.ThriftBytes;
import io.flotilla.example.ondisk.thrift.Command;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Encodes and decodes a small command, in Thrift's binary protocol and in a plain format. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class SerializationBenchmark {
    private final Command command = new Command("command", 10_000, "key", ByteBuffer.wrap("value".getBytes(UTF_8)));
    private final byte[] thrift = ThriftBytes.encode(command);
    private final BinaryForm pair =
            new BinaryForm("multi-raft-key".getBytes(UTF_8), "multi-raft-value".getBytes(UTF_8));
    private final byte[] binary = pair.encode();

    @Benchmark
    public byte[] thriftEncode() {
        return ThriftBytes.encode(command);
    }

    @Benchmark
    public Command thriftDecode() {
        return ThriftBytes.decode(thrift, new Command());
    }

    @Benchmark
    public byte[] binaryEncode() {
        return pair.encode();
    }

    @Benchmark
    public Object binaryDecode() {
        return BinaryForm.decode(binary);
    }
}
