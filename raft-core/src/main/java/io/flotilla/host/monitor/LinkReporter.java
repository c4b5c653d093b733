package io.flotilla.host.monitor;

import io.flotilla.codec.HostMessage;
import io.flotilla.engine.HostNetwork;
import io.flotilla.engine.StepWorkers;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.engine.flow.Silences;
import io.flotilla.engine.identity.PeerLoads;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.model.Member;
import io.flotilla.replica.ReplicaHandle;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Watches the {@link Outages} of each peer, and announces the bad links. Owned by the {@link ConditionReporter}. */
final class LinkReporter {
    private static final Logger LOG = LoggerFactory.getLogger(LinkReporter.class);
    /**
     * Most peers send something every second. The others are probed after this time, and answer before they count as
     * down.
     */
    private static final long PROBE_AFTER_NS = Outages.DOWN_NS / 3;

    /** While all links are good, the memberships are searched for unknown hosts once in this many reports. */
    private static final int REPORTS_PER_SEARCH = 10;

    private static final int SAMPLED_REPLICAS = 16;

    private final HostNetwork network;
    private final StepWorkers workers;
    private final LocalReplicas replicas;
    private final PeerLinks links;
    private final PeerLoads loads;
    private final Map<String, Outages> peers = new TreeMap<>();
    /** The peers that answer, but whose link still counts as bad. */
    private final Set<String> recovering = new TreeSet<>();

    private long reports;

    LinkReporter(HostNetwork network, StepWorkers workers, LocalReplicas replicas) {
        this.replicas = replicas;
        this.network = network;
        this.workers = workers;
        this.links = network.links();
        this.loads = network.incarnations().loads();
    }

    /** Call once a second. Adds the peers that have to be probed to {@code quiet}. */
    void report(Set<String> quiet, long nowNs) {
        Set<String> hosts = new TreeSet<>(links.transport().connections().keySet());
        Set<String> unheard = new TreeSet<>(hosts);
        unheard.removeIf(host -> links.silences(host).process() != 0);
        hosts.removeAll(unheard);
        peers.keySet().retainAll(hosts);
        recovering.retainAll(hosts);
        Set<String> bad = new TreeSet<>();
        for (String host : hosts) {
            if (observe(host, nowNs)) {
                bad.add(host);
            }
            if (links.isSilent(host, PROBE_AFTER_NS, nowNs)) {
                quiet.add(host);
            }
        }
        // Empty lists tell a peer with a bad link that this host has none.
        boolean due = loads.badLinks().isAnyBad(nowNs);
        if (due || !bad.isEmpty() || ++reports % REPORTS_PER_SEARCH == 0) {
            bad.addAll(unheard);
        }
        Set<String> members = membersAmong(bad);
        // A host that has yet to start its replicas does not know which links it needs.
        if ((due || !members.isEmpty()) && !replicas.sample(1).isEmpty()) {
            HostMessage.BadLinks message = new HostMessage.BadLinks(
                    select(members, host -> links.isSilent(host, Outages.DOWN_NS, nowNs)),
                    select(
                            members,
                            host -> peers.containsKey(host) && peers.get(host).isUnstable(nowNs)),
                    select(
                            members,
                            host -> peers.containsKey(host) && peers.get(host).keepsRestarting(nowNs)));
            loads.onBadLinks(network.hostId(), message, nowNs);
            workers.broadcast(message);
            // Two followers may never have dialled each other.
            members.stream().filter(unheard::contains).forEach(host -> workers.send(host, message));
        }
    }

    private static List<String> select(Set<String> hosts, Predicate<String> condition) {
        return hosts.stream()
                .filter(condition)
                .limit(HostMessage.BadLinks.MAX_HOSTS)
                .toList();
    }

    /** Those of the hosts that have a member of a local group. The others need no link. */
    private Set<String> membersAmong(Set<String> hosts) {
        if (hosts.isEmpty()) {
            return Set.of();
        }
        // Most groups have the same members, so a host that stays down rarely costs a list of all replicas.
        Set<String> members = membersAmong(hosts, replicas.sample(SAMPLED_REPLICAS));
        return members.size() == hosts.size() ? members : membersAmong(hosts, replicas.all());
    }

    private static Set<String> membersAmong(Set<String> hosts, Collection<ReplicaHandle> handles) {
        Set<String> members = new TreeSet<>();
        for (ReplicaHandle handle : handles) {
            for (Member member : handle.membership().members().values()) {
                if (hosts.contains(member.hostId()) && !handle.isRemoved()) {
                    members.add(member.hostId());
                }
            }
            if (members.size() == hosts.size()) {
                break;
            }
        }
        return members;
    }

    /** Returns whether leaders should avoid that host or the link to it. */
    private boolean observe(String host, long nowNs) {
        Silences silences = links.silences(host);
        long longestNs = silences.takeLongestNs();
        long limitNs = silences.pulseTimeoutNs() > 0
                ? Math.max(silences.pulseTimeoutNs(), links.timings().responseTimeoutNs())
                : links.timings().probeTimeoutNs();
        Outages.Observation peer = new Outages.Observation(
                links.isSilent(host, Outages.DOWN_NS, nowNs),
                links.isSilent(host, limitNs, nowNs),
                longestNs >= limitNs ? longestNs : 0,
                silences.process(),
                loads.isDraining(host, nowNs));
        Outages outages = peers.computeIfAbsent(host, id -> new Outages(nowNs));
        outages.observe(peer, nowNs);
        boolean bad = peer.down() || outages.isUnstable(nowNs) || outages.keepsRestarting(nowNs);
        if (bad && !peer.down() && !peer.silent() && recovering.add(host)) {
            LOG.info(
                    "the link to host {} works again, but leaders avoid it until it has been stable for a while", host);
        } else if (!bad && recovering.remove(host)) {
            LOG.info("the link to host {} is stable again", host);
        }
        return bad;
    }
}
