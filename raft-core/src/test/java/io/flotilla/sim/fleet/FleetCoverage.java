package io.flotilla.sim.fleet;

import io.flotilla.sim.fleet.episode.Episodes;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/**
 * The situations that a campaign's fleet seeds have yet to reach. A generator that stops reaching a situation would
 * pass every seed without testing it. Thread safe.
 */
public final class FleetCoverage {
    private final Set<String> missing = new ConcurrentSkipListSet<>(List.of(
            "append stored without a step",
            "call during close",
            "checkConsistency succeeded",
            "client behind a load balancer",
            "client with seeds",
            "running client compared",
            "client's query",
            "client's session applied",
            "command with a version",
            "command stored in parts",
            "leader changed inside a command",
            "host crashed inside a command",
            "log compacted inside a command",
            "snapshot installed inside a command",
            "failed replica rebuilt",
            "working replica rebuilt",
            "quarantine resumed",
            "replica waits for an upgrade",
            "requireVersion succeeded",
            "update kept throwing",
            "update threw once",
            "compressed block stored",
            "configure succeeded",
            "connections refused",
            "create succeeded",
            "createOnHosts succeeded",
            "default proposal applied",
            "deleteReplica succeeded",
            "destroy succeeded",
            "disk filled",
            "drain succeeded",
            "fenced proposal applied",
            "forceDestroy succeeded",
            "frames lost",
            "stored time resumed",
            "timer fired after its grace period",
            "group repaired",
            "group repaired again",
            "group restored",
            "host dropped",
            "host wiped",
            "invitation declined",
            "leadership offered to a lagging replica",
            "joined under load",
            "durable index behind the state",
            "log budget checked",
            "lease read",
            "log memory full",
            "managed proposal applied",
            "open failed",
            "outage",
            "proposal during a restore",
            "read at an index",
            "reconfigure succeeded",
            "build learned from a peer",
            "restore failed",
            "result unavailable",
            "session evicted",
            "setCompression succeeded",
            "enableTime succeeded",
            "setLease succeeded",
            "single fault STALLED_DISK",
            "slow host reported",
            "slow restore",
            "snapshot imported",
            "stall during a pending change",
            "step worker hung",
            "subscriber caught up",
            "subscriber got LogCompacted",
            "subscriber got a session command",
            "time recorded",
            "timer fired",
            "writes lost in a repair"));

    private CutShare cutShare = new CutShare(0, 0, 0);

    public FleetCoverage() {
        missing.addAll(Episodes.names());
    }

    /** Counts the situations of a finished run as reached, and adds its commands to the share. */
    public synchronized void add(FleetSimulation finished) {
        missing.removeAll(finished.reached().keySet());
        cutShare = cutShare.plus(finished.cutShare());
    }

    /** The sum over the finished runs. */
    public synchronized CutShare cutShare() {
        return cutShare;
    }

    /** The situations that no run has reached so far. */
    public List<String> missing() {
        return List.copyOf(missing);
    }
}
