package io.flotilla.cli;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ClusterStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Opens or closes the disk reserve on all servers that are up. */
@Command(
        name = "open-reserve",
        description =
                "Let commands use the reserve of nearly full state disks, to delete data. Stop other writers first.")
final class OpenReserveCommand extends ClusterAction {
    @Option(names = "--for", paramLabel = "TIME", description = "How long, up to 24h (default: 10m).")
    Duration duration = Duration.ofMinutes(10);

    @Option(names = "--close", description = "Close the reserve now.")
    boolean close;

    @Override
    boolean changesCluster() {
        return true;
    }

    @Override
    int run(ClusterClient client) {
        if (close && isGiven("--for")) {
            throw new FlotillaException.InvalidRequest("--close and --for exclude each other; give one of them");
        }
        ClusterAdmin admin = ClusterAdmin.of(client);
        Duration open = close ? Duration.ZERO : duration;
        List<String> changed = new ArrayList<>();
        List<String> missed = new ArrayList<>();
        for (ClusterStatus.Server server : admin.status(shortTimeout()).servers()) {
            (server.up() && change(admin, server.id(), open, changed.isEmpty()) ? changed : missed).add(server.id());
        }
        print(
                Map.of("servers", changed, "missed", missed, "seconds", open.toSeconds()),
                changed.isEmpty()
                        ? "No server was changed."
                        : "The reserve is " + (close ? "closed" : "open for " + open.toSeconds() + " s") + " on "
                                + String.join(", ", changed) + ".",
                missed.isEmpty()
                        ? List.of()
                        : List.of("These servers did not confirm it: " + String.join(", ", missed)
                                + ". See flotilla status."));
        return missed.isEmpty() ? 0 : Flotilla.PROBLEM;
    }

    /** A server that is too old or has just failed must not keep the other servers' reserves closed. */
    private boolean change(ClusterAdmin admin, String server, Duration open, boolean isFirst) {
        try {
            admin.openReserve(server, open, timeout());
            return true;
        } catch (FlotillaException e) {
            if (isFirst
                    && (e instanceof FlotillaException.InvalidRequest
                            || e instanceof FlotillaException.PermissionDenied)) {
                throw e;
            }
            progress("error: server " + server + ": " + e.getMessage());
            return false;
        }
    }
}
