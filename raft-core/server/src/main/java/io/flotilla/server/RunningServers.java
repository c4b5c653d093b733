package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.StoppedHost;
import io.flotilla.host.offline.PeerProbe;
import io.flotilla.internal.RunningPeer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Lets a new generation begin only where the old one has stopped. A probe does not show which groups have a quorum, so
 * each server that runs with its data counts as serving, unless it has met a later generation. So does a server whose
 * address holds the connection open without an answer, because its process may only be paused.
 *
 * @param next the cluster id of the plan
 * @param others the servers that run with data, and may belong to another generation or plan of this cluster
 */
record RunningServers(ClusterId next, List<RunningPeer> others) {
    private static final Duration DIAL = Duration.ofSeconds(10);
    private static final String IF_COPY =
            "If this directory is a copy, as for a drill, do not stop them: restore a backup"
                    + " under a new deployment instead";

    /**
     * Dials every address that the host knows, without announcing {@code next}. Blocks for up to ten seconds. A peer
     * that does not say whether it has data is presumed to, if it is a known server or member of a group.
     *
     * @param named further servers that may have data
     */
    static RunningServers find(StoppedHost host, ClusterId next, Collection<String> named) {
        Set<String> servers = new TreeSet<>(named);
        servers.addAll(List.copyOf(PeerProbe.placedHosts(host.parts().host()).keySet()));
        host.plans().forEach(log -> log.before().members().values().forEach(member -> servers.add(member.hostId())));
        return new RunningServers(
                next,
                new PeerProbe(host.parts().host())
                        .run(any -> true, DIAL).stream()
                                .filter(peer -> peer.described() ? peer.hasGroups() : servers.contains(peer.hostId()))
                                .filter(peer -> !next.equals(peer.cluster()))
                                .filter(peer -> peer.cluster() == null
                                        || peer.cluster().base().equals(next.base()))
                                .toList());
    }

    /**
     * @param stored whether this server has the plan already
     * @throws FlotillaException.InvalidRequest if a survivor may serve, or the plan leaves out a server that runs
     */
    void requireNoneForPlan(RecoveryPlan plan, boolean stored) {
        Predicate<RunningPeer> survives = peer -> plan.survivors().contains(peer.hostId());
        List<String> survivors = idsOf(survives.and(peer -> !peer.superseded()));
        List<String> withData = idsOf(survives.negate().and(RunningPeer::described));
        List<String> unknown = idsOf(survives.negate().and(peer -> !peer.described()));
        String resume = "If the cluster has a quorum, it needs no recovery: "
                + (stored ? "run flotilla recover --withdraw, and " : "") + "start this server";
        String problem;
        if (!survivors.isEmpty()) {
            problem = "the survivors " + survivors + " are running without this plan. " + IF_COPY + ". " + resume
                    + ". Otherwise stop them, and repeat this";
        } else if (!withData.isEmpty()) {
            problem = "the plan calls the servers " + withData + " lost, but they are running with their data. "
                    + IF_COPY + ". " + resume
                    + ". Otherwise stop them, inspect them, and add their files; leave one out only to give up its data";
        } else if (!unknown.isEmpty()) {
            problem = "the plan calls the servers " + unknown + " lost, but they are running, on a release that"
                    + " cannot say whether they have data. " + IF_COPY
                    + ". Otherwise stop them, and add the file of each server with data";
        } else if (!unresponsive().isEmpty()) {
            problem = describeUnresponsive() + ". " + resume;
        } else {
            return;
        }
        throw new FlotillaException.InvalidRequest(Json.printable(problem));
    }

    /** @throws FlotillaException.BadDirectory if the start would stop a server that may serve */
    void requireNoneForStart(String server) {
        List<String> earlier =
                idsOf(peer -> !peer.superseded() && (peer.cluster() == null || next.supersedes(peer.cluster())));
        if (!earlier.isEmpty()) {
            throw new FlotillaException.BadDirectory(
                    Json.printable("server " + server + " does not start under plan " + next + ", because the servers "
                            + earlier
                            + " are running without it, and may have newer writes. " + IF_COPY
                            + ". If the cluster has a quorum, run flotilla recover --withdraw on each survivor, and start it."
                            + " Otherwise stop them, and apply the plan on those that it names; to keep the data of the"
                            + " others, inspect and recover all servers again"),
                    null);
        } else if (!unresponsive().isEmpty()) {
            throw new FlotillaException.BadDirectory(
                    Json.printable(
                            "server " + server + " does not start under plan " + next + ", because "
                                    + describeUnresponsive()
                                    + ". If the cluster has a quorum, run flotilla recover --withdraw on each survivor, and start it"),
                    null);
        }
    }

    private List<String> unresponsive() {
        return others.stream()
                .filter(peer -> !peer.unresponsiveAt().isEmpty())
                .map(peer -> peer.hostId() + " at " + peer.unresponsiveAt())
                .toList();
    }

    private String describeUnresponsive() {
        return "the servers " + unresponsive() + " accept connections without answering, so they may only be paused. "
                + IF_COPY
                + ". Otherwise resume or stop the process at each address, or block that address in a firewall"
                + " if a proxy listens there, and try again";
    }

    /** Only the servers that have answered. */
    private List<String> idsOf(Predicate<RunningPeer> wanted) {
        return others.stream()
                .filter(peer -> peer.unresponsiveAt().isEmpty())
                .filter(wanted)
                .map(RunningPeer::hostId)
                .distinct()
                .toList();
    }
}
