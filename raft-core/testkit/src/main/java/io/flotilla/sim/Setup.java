package io.flotilla.sim;

import io.flotilla.sim.work.KvWorkload;
import io.flotilla.sim.work.MachineMaker;
import io.flotilla.sim.work.Workload;
import io.flotilla.spi.Transport;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.LogDisk;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * What a world runs besides its scenario: the state machines and the workload. Canary tests also use it to inject bugs
 * that the checkers must detect.
 *
 * @param machines creates the state machines for a shape
 * @param workload creates the clients' workload
 * @param write transforms each batch before it reaches the log's disk; the identity, except in canaries
 * @param disks creates a log's disk from a seed: the in-memory model, or another store over a simulated disk
 * @param network wraps each process's transport; the identity, except in canaries
 */
public record Setup(
        Function<Shape, MachineMaker> machines,
        Supplier<Workload> workload,
        UnaryOperator<WriteBatch> write,
        LongFunction<LogDisk> disks,
        UnaryOperator<Transport> network) {
    /** A key-value store of strings, with no injected bugs. */
    public static final Setup USUAL = byShape(shape -> MachineMaker.kv(shape.get(Setting.MACHINE)), KvWorkload::new);

    /** Creates a setup with an unmodified network. */
    public Setup(
            Function<Shape, MachineMaker> machines,
            Supplier<Workload> workload,
            UnaryOperator<WriteBatch> write,
            LongFunction<LogDisk> disks) {
        this(machines, workload, write, disks, UnaryOperator.identity());
    }

    /** Creates a setup for custom state machines and a custom workload. */
    public static Setup of(MachineMaker machines, Supplier<Workload> workload) {
        return byShape(shape -> machines, workload);
    }

    private static Setup byShape(Function<Shape, MachineMaker> machines, Supplier<Workload> workload) {
        return new Setup(machines, workload, UnaryOperator.identity(), seed -> new InMemoryDisk());
    }

    /** Returns a copy with another {@code write} transformation. */
    public Setup withWrite(UnaryOperator<WriteBatch> other) {
        return new Setup(machines, workload, other, disks, network);
    }

    /** Returns a copy with other log stores. */
    public Setup withDisks(LongFunction<LogDisk> others) {
        return new Setup(machines, workload, write, others, network);
    }

    /** Returns a copy with another transport wrapper. */
    public Setup withNetwork(UnaryOperator<Transport> other) {
        return new Setup(machines, workload, write, disks, other);
    }
}
