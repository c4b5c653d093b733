package io.flotilla.example.tenants;

import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import java.nio.file.Path;

/** One server of the service. The argument is its settings file. */
public final class TenantServer {
    private TenantServer() {}

    public static void main(String[] args) throws InterruptedException {
        var settings = ServerSettings.load(Path.of(args[0]), "TENANTS_");
        var factory = NotesDatabase.factory(settings.stateDirectory());
        try (var server = ClusterServer.builder(settings, factory).groups(0).start()) {
            server.awaitShutdown();
        }
    }
}
