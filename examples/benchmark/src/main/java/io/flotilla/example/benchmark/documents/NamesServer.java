package io.flotilla.example.benchmark.documents;

import io.flotilla.ClientAccess;
import io.flotilla.NamedGroups;
import io.flotilla.NodeHost;
import io.flotilla.example.infrastructure.Hosts;
import io.flotilla.rocksdb.SharedRocksDb;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;

/** One server of {@link NamesRun}. It creates the groups itself, because a client cannot create them by id. */
public final class NamesServer {
    /** Creates all groups: by name if the request is not empty, and otherwise by id. */
    static final String CREATE = "benchmark.create";

    private static final int CREATIONS_AT_ONCE = 256;

    private NamesServer() {}

    /** The argument is the settings file. */
    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "BENCHMARK_");
        try (var store = SharedRocksDb.open(settings.stateDirectory(), 256 << 20);
                var server = ClusterServer.builder(settings, store.factory((group, replica) -> new Filled()))
                        .groups(0)
                        .start()) {
            NodeHost host = server.host();
            host.calls()
                    .register(
                            CREATE,
                            ClientAccess.Role.ADMIN,
                            request -> CompletableFuture.supplyAsync(() -> createAll(host, request.length > 0)));
            server.awaitShutdown();
        }
    }

    private static byte[] createAll(NodeHost host, boolean byName) {
        Semaphore window = new Semaphore(CREATIONS_AT_ONCE);
        IntStream.range(0, NamesRun.GROUPS)
                .mapToObj(number -> {
                    window.acquireUninterruptibly();
                    CompletableFuture<?> created = byName
                            ? NamedGroups.of(host).create(NamesRun.nameOf(number), Hosts.TIMEOUT)
                            : host.groups().create(1L + number, Hosts.TIMEOUT);
                    return created.whenComplete((result, failure) -> window.release());
                })
                .toList()
                .forEach(CompletableFuture::join);
        return new byte[0];
    }
}
