package io.flotilla.compatibility;

import io.flotilla.NodeHost;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.json.JsonCodecs;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.micrometer.FlotillaMetrics;
import io.flotilla.rocksdb.RocksDbStateMachine;
import io.flotilla.server.ClusterServer;
import io.flotilla.shards.Shards;
import io.flotilla.shards.testkit.LocalCluster;
import io.flotilla.sim.Campaign;
import io.flotilla.sim.ClientNetwork;
import io.flotilla.sim.ClientProcess;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Stage;
import io.flotilla.sim.Violation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Coverage;
import io.flotilla.sim.check.Facts;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.work.Workload;
import io.flotilla.spring.FlotillaCustomizer;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.testkit.CrashDisk;
import io.flotilla.statemachine.testkit.DirectoryStateMachineContract;
import io.flotilla.statemachine.testkit.StateMachineContract;
import io.flotilla.testkit.LogDbContract;
import io.flotilla.testkit.TransportContract;
import io.flotilla.transport.NettyTransport;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.stream.Stream;

/** The parts of Flotilla whose signatures are promised. */
enum Surface {
    /** The embedding API: the public types of the API packages, and every type that these expose. */
    LIBRARY {
        @Override
        Collection<Class<?>> types() throws IOException {
            List<Class<?>> roots = new ArrayList<>();
            roots.addAll(publicTypes(NodeHost.class, "io.flotilla"));
            roots.addAll(publicTypes(NodeHost.class, "io.flotilla.config"));
            roots.addAll(publicTypes(NodeHost.class, "io.flotilla.client"));
            roots.addAll(publicTypes(NodeHost.class, "io.flotilla.spi"));
            roots.addAll(publicTypes(NodeHost.class, "io.flotilla.placement"));
            roots.addAll(publicTypes(StateMachine.class, "io.flotilla.statemachine"));
            roots.addAll(publicTypes(LmdbLogDb.class, "io.flotilla.logdb"));
            roots.addAll(publicTypes(NettyTransport.class, "io.flotilla.transport"));
            return Exposure.of(roots, PREFIX);
        }
    },

    /** The Micrometer binder. */
    MICROMETER {
        @Override
        Collection<Class<?>> types() throws IOException {
            return publicTypes(FlotillaMetrics.class, "io.flotilla.micrometer");
        }
    },

    /** The adapter for state machines on RocksDB. */
    ROCKSDB {
        @Override
        Collection<Class<?>> types() throws IOException {
            return publicTypes(RocksDbStateMachine.class, "io.flotilla.rocksdb");
        }
    },

    /** The server and its administration API. */
    SERVER {
        @Override
        Collection<Class<?>> types() throws IOException {
            return publicTypes(ClusterServer.class, "io.flotilla.server");
        }
    },

    /** Routing by key, resizing, and entities. */
    SHARDS {
        @Override
        Collection<Class<?>> types() throws IOException {
            List<Class<?>> types = new ArrayList<>(publicTypes(Shards.class, "io.flotilla.shards"));
            types.addAll(publicTypes(Shards.class, "io.flotilla.entities"));
            return types;
        }
    },

    /** Records as JSON. */
    JSON {
        @Override
        Collection<Class<?>> types() throws IOException {
            return publicTypes(JsonCodecs.class, "io.flotilla.json");
        }
    },

    /** The Spring Boot starter.  */
    SPRING {
        @Override
        Collection<Class<?>> types() throws IOException {
            return publicTypes(FlotillaCustomizer.class, "io.flotilla.spring");
        }
    },

    /** Local servers and the simulation, for tests of a sharded service. */
    SHARDS_TESTKIT {
        @Override
        Collection<Class<?>> types() throws IOException {
            return publicTypes(LocalCluster.class, "io.flotilla.shards.testkit");
        }
    },

    /** The Java client of the key-value store, and the Thrift types that it exposes or throws. */
    KV_CLIENT {
        @Override
        Collection<Class<?>> types() throws IOException {
            List<Class<?>> roots = new ArrayList<>(publicTypes(KvClient.class, "io.flotilla.example.kv.client"));
            roots.add(KeyValueException.class);
            return Exposure.of(roots, PREFIX);
        }
    },

    /** The contract tests that applications extend. */
    CONTRACTS {
        @Override
        Collection<Class<?>> types() {
            return List.of(
                    StateMachineContract.class,
                    DirectoryStateMachineContract.class,
                    CrashDisk.class,
                    LogDbContract.class,
                    TransportContract.class);
        }
    },

    /**
     * The simulator's entry points, as the manual, the tutorial and the examples use them. The types behind them are
     * internal.
     */
    SIMULATOR {
        @Override
        Collection<Class<?>> types() throws IOException {
            List<Class<?>> types = new ArrayList<>(publicTypes(Workload.class, "io.flotilla.sim.work"));
            types.addAll(List.of(
                    Scenario.class,
                    Seeds.class,
                    Setting.class,
                    Setup.class,
                    World.class,
                    SeededNumbers.class,
                    Coverage.class,
                    Invariant.class,
                    io.flotilla.sim.Shape.class,
                    Campaign.Result.class));
            return types;
        }

        // Adds the documented members of types whose other members serve the simulator's own tests.
        @Override
        SortedSet<String> lines() throws IOException {
            SortedSet<String> lines = super.lines();
            lines.addAll(linesWith(Facts.class, " reached(", " onLookup("));
            lines.addAll(linesWith(
                    Stage.class,
                    ": class",
                    " new(",
                    " configure(",
                    " start(java.lang.String)",
                    " startClient(",
                    " host(",
                    " crash(",
                    " impersonate(",
                    " setListenAddress(",
                    " setPeerAddresses(",
                    " runFor(",
                    " runUntil(",
                    " waive(",
                    " world("));
            lines.addAll(linesWith(ClientProcess.class, ": class", " client(", " network(", " kill(", " crash("));
            lines.addAll(linesWith(
                    ClientNetwork.class, ": class", " BALANCER", " setOnlyBalancer(", " setCut(", " heal(", " reset("));
            lines.addAll(linesWith(Violation.class, ": class", ": is a "));
            // The only constructor of Stage that takes a Shape needs this argument.
            lines.addAll(linesWith(InternalLimits.class, " PRODUCTION"));
            return lines;
        }
    };

    private static final String PREFIX = "io.flotilla.";

    abstract Collection<Class<?>> types() throws IOException;

    /** The lines of the code of today. */
    SortedSet<String> lines() throws IOException {
        return Signatures.of(types(), PREFIX);
    }

    /** The lines of {@code type} that contain one of {@code fragments}. */
    private static List<String> linesWith(Class<?> type, String... fragments) {
        return Signatures.of(List.of(type), PREFIX).stream()
                .filter(line -> Stream.of(fragments).anyMatch(line::contains))
                .toList();
    }

    /**
     * The public types of a package, nested ones included, in the directory or jar that {@code neighbour} comes from.
     */
    private static List<Class<?>> publicTypes(Class<?> neighbour, String packageName) throws IOException {
        Path place = placeOf(neighbour);
        if (Files.isDirectory(place)) {
            return publicTypes(place, neighbour.getClassLoader(), packageName);
        }
        try (FileSystem jar = FileSystems.newFileSystem(place)) {
            return publicTypes(jar.getPath("/"), neighbour.getClassLoader(), packageName);
        }
    }

    private static List<Class<?>> publicTypes(Path root, ClassLoader loader, String packageName) throws IOException {
        List<Class<?>> types = new ArrayList<>();
        try (Stream<Path> files = Files.list(root.resolve(packageName.replace('.', '/')))) {
            for (Path file : files.toList()) {
                String name = String.valueOf(file.getFileName());
                if (name.endsWith(".class") && !name.equals("package-info.class")) {
                    types.add(load(packageName + "." + name.substring(0, name.length() - ".class".length()), loader));
                }
            }
        }
        types.removeIf(type -> !Exposure.isPublic(type));
        return types;
    }

    private static Class<?> load(String name, ClassLoader loader) {
        try {
            return Class.forName(name, false, loader);
        } catch (ClassNotFoundException e) {
            throw new AssertionError("class file without its class: " + name, e);
        }
    }

    private static Path placeOf(Class<?> type) {
        try {
            URI place = type.getProtectionDomain().getCodeSource().getLocation().toURI();
            return Path.of(place);
        } catch (URISyntaxException e) {
            throw new AssertionError("place of " + type, e);
        }
    }
}
