package io.flotilla.placement;

import io.flotilla.FlotillaException;
import io.flotilla.config.Limits;
import io.flotilla.model.internal.AdvertisedAddress;
import io.flotilla.model.internal.HostIds;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The desired placement of groups on hosts. Immutable. Constructors throw {@link FlotillaException.InvalidRequest} for
 * a configuration that cannot be satisfied.
 *
 * @param version incremented by each update; 0 for a configuration that is not stored yet
 * @param firstGroup the lowest managed group id, at least 0
 * @param groups the number of managed groups, 1 to 1,000,000; their ids are consecutive
 * @param replicas voters per group, 1 to 31; 0 for one on every host
 * @param hosts by host id
 * @param pins the exact hosts of some groups, by group id. A pin overrides {@code replicas}, zones and replacement
 * @param balancing limits on automatic moves
 * @param registry whether the metadata group records all groups, which {@link io.flotilla.Groups#create(long,
 *     Duration)} needs. Placement then manages every group, whatever {@code firstGroup} and {@code groups} say. Once
 *     stored, it stays on
 * @param systemGroups the groups that the cluster itself depends on, which {@linkplain #replicasOf get more voters} and
 *     are not load
 */
public record PlacementConfig(
        long version,
        long firstGroup,
        int groups,
        int replicas,
        SortedMap<String, Host> hosts,
        SortedMap<Long, List<String>> pins,
        Balancing balancing,
        boolean registry,
        SortedSet<Long> systemGroups) {
    private static final int MAX_GROUPS = 1_000_000;

    /**
     * A host that can hold replicas.
     *
     * @param address {@code host:port}; empty if all hosts know it already
     * @param zone its failure domain, up to 63 characters of {@code A-Z a-z 0-9 . _ -}; empty for a zone of its own
     * @param leaving whether its replicas are being moved away; it is then dropped from the configuration
     */
    public record Host(String address, String zone, boolean leaving) {
        public Host {
            String problem = address.isEmpty() ? null : AdvertisedAddress.problem(address);
            require(problem == null, String.valueOf(problem));
            require(
                    zone.matches("[A-Za-z0-9._-]{0,63}"),
                    "a zone must be up to 63 characters of A-Z a-z 0-9 . _ -, not \"" + zone + "\"");
        }

        /** Returns a copy with the given {@code leaving}. */
        public Host withLeaving(boolean value) {
            return new Host(address, zone, value);
        }
    }

    /**
     * Limits on automatic moves. Within them, a host gains or loses at most about 256 MiB of replicas at a time, or two
     * replicas of any size.
     *
     * @param maxMoves groups that change their members at the same time, up to 10,000; 0 pauses moves
     * @param maxMovesPerHost replicas that one host gains or loses at the same time, at least 1
     * @param maxTransfers leadership transfers at the same time, up to 10,000; 0 turns leader balancing off
     * @param replaceAfter how long a host is down, or a replica has failed, before placement replaces the replicas, 1 s
     *     to 365 days; zero for never
     */
    public record Balancing(int maxMoves, int maxMovesPerHost, int maxTransfers, Duration replaceAfter) {
        /** 128 moves, 64 per host, 4 transfers, and no replacement. */
        public static final Balancing DEFAULT = new Balancing(128, 64, 4, Duration.ZERO);

        public Balancing {
            require(maxMoves >= 0 && maxMoves <= 10_000, "maxMoves must be within 0..10000, not " + maxMoves);
            require(maxMovesPerHost >= 1, "maxMovesPerHost must be at least 1, not " + maxMovesPerHost);
            require(
                    maxTransfers >= 0 && maxTransfers <= 10_000,
                    "maxTransfers must be within 0..10000, not " + maxTransfers);
            require(
                    replaceAfter.isZero() || (replaceAfter.toSeconds() >= 1 && replaceAfter.toDays() <= 365),
                    "replaceAfter must be zero or 1 second to 365 days, not " + replaceAfter);
        }

        /** Returns a copy with the given {@code replaceAfter}. */
        public Balancing withReplaceAfter(Duration time) {
            return new Balancing(maxMoves, maxMovesPerHost, maxTransfers, time);
        }
    }

    public PlacementConfig {
        Objects.requireNonNull(balancing, "balancing");
        hosts = Collections.unmodifiableSortedMap(new TreeMap<>(hosts));
        systemGroups = Collections.unmodifiableSortedSet(new TreeSet<>(systemGroups));
        require(version >= 0, "version must be at least 0, not " + version);
        require(
                groups >= 1 && groups <= MAX_GROUPS && firstGroup >= 0 && firstGroup < Long.MAX_VALUE - groups,
                "the range of " + groups + " groups from " + firstGroup + " is invalid");
        checkHosts(hosts, replicas);
        SortedMap<Long, List<String>> checked = new TreeMap<>();
        for (Map.Entry<Long, List<String>> pin : pins.entrySet()) {
            long group = pin.getKey();
            require(
                    registry ? group != Placement.METADATA_GROUP : group >= firstGroup && group < firstGroup + groups,
                    "pinned group " + group + " is not within " + firstGroup + ".." + (firstGroup + groups - 1));
            checked.put(group, checkPin(group, pin.getValue(), hosts));
        }
        pins = Collections.unmodifiableSortedMap(checked);
    }

    /** Creates a configuration without system groups. */
    public PlacementConfig(
            long version,
            long firstGroup,
            int groups,
            int replicas,
            SortedMap<String, Host> hosts,
            SortedMap<Long, List<String>> pins,
            Balancing balancing,
            boolean registry) {
        this(version, firstGroup, groups, replicas, hosts, pins, balancing, registry, new TreeSet<>());
    }

    /** Creates a configuration without the group registry. */
    public PlacementConfig(
            long version,
            long firstGroup,
            int groups,
            int replicas,
            SortedMap<String, Host> hosts,
            SortedMap<Long, List<String>> pins,
            Balancing balancing) {
        this(version, firstGroup, groups, replicas, hosts, pins, balancing, false);
    }

    /** Returns a first configuration with the group registry, without pins and with default limits. */
    public static PlacementConfig ofRegistry(int replicas, Map<String, Host> hosts) {
        return of(0, 1, replicas, hosts).withRegistry();
    }

    /** Returns a first configuration, without pins and with default limits. */
    public static PlacementConfig of(long firstGroup, int groups, int replicas, Map<String, Host> hosts) {
        return new PlacementConfig(
                0, firstGroup, groups, replicas, new TreeMap<>(hosts), new TreeMap<>(), Balancing.DEFAULT);
    }

    /** Returns whether placement moves this group of the application. */
    public boolean manages(long groupId) {
        return registry ? groupId != Placement.METADATA_GROUP : groupId >= firstGroup && groupId < firstGroup + groups;
    }

    /**
     * Returns the number of voters that a managed group, or the metadata group, should have. A system group has at
     * least {@code replicas}: three if there are that many hosts, and five if no zone then holds three of them.
     */
    public int replicasOf(long groupId) {
        List<String> pin = pins.get(groupId);
        if (pin != null) {
            return pin.size();
        }
        int wanted = replicas == 0 ? stayingHosts() : replicas;
        if (systemGroups.contains(groupId)) {
            return Math.max(wanted, fitsFiveVoters() ? 5 : Math.min(stayingHosts(), 3));
        }
        return groupId == Placement.METADATA_GROUP ? Math.min(stayingHosts(), wanted >= 5 ? 5 : 3) : wanted;
    }

    /** Returns whether the replicas and the leader of a group count when placement balances the hosts. */
    public boolean countsAsLoad(long groupId) {
        return manages(groupId) && !systemGroups.contains(groupId);
    }

    /** Returns a copy with the given {@code systemGroups}. */
    public PlacementConfig withSystemGroups(Collection<Long> value) {
        return new PlacementConfig(
                version, firstGroup, groups, replicas, hosts, pins, balancing, registry, new TreeSet<>(value));
    }

    /** A zone with three of five voters would take the quorum with it. */
    private boolean fitsFiveVoters() {
        Map<String, Integer> byZone = new TreeMap<>();
        int voters = 0;
        for (Host host : hosts.values()) {
            if (!host.leaving && (host.zone.isEmpty() || byZone.merge(host.zone, 1, Integer::sum) <= 2)) {
                voters++;
            }
        }
        return voters >= 5;
    }

    private int stayingHosts() {
        return (int) hosts.values().stream().filter(host -> !host.leaving()).count();
    }

    /** Returns a copy with the group registry turned on. */
    public PlacementConfig withRegistry() {
        return new PlacementConfig(version, firstGroup, groups, replicas, hosts, pins, balancing, true, systemGroups);
    }

    /** Returns a copy with the given {@code version}. */
    public PlacementConfig withVersion(long value) {
        return new PlacementConfig(value, firstGroup, groups, replicas, hosts, pins, balancing, registry, systemGroups);
    }

    /** Returns a copy with the given {@code replicas}. */
    public PlacementConfig withReplicas(int value) {
        return new PlacementConfig(version, firstGroup, groups, value, hosts, pins, balancing, registry, systemGroups);
    }

    /** Returns a copy with the given {@code hosts}. */
    public PlacementConfig withHosts(Map<String, Host> value) {
        return new PlacementConfig(
                version, firstGroup, groups, replicas, new TreeMap<>(value), pins, balancing, registry, systemGroups);
    }

    /** Returns a copy in which one host is added or replaced. */
    public PlacementConfig withHost(String hostId, Host host) {
        SortedMap<String, Host> changed = new TreeMap<>(hosts);
        changed.put(hostId, host);
        return withHosts(changed);
    }

    /** Returns a copy with the given {@code pins}. */
    public PlacementConfig withPins(Map<Long, List<String>> value) {
        return new PlacementConfig(
                version, firstGroup, groups, replicas, hosts, new TreeMap<>(value), balancing, registry, systemGroups);
    }

    /** Returns a copy with the given {@code balancing}. */
    public PlacementConfig withBalancing(Balancing value) {
        return new PlacementConfig(version, firstGroup, groups, replicas, hosts, pins, value, registry, systemGroups);
    }

    private static void checkHosts(Map<String, Host> hosts, int replicas) {
        for (String hostId : hosts.keySet()) {
            String problem = HostIds.problem(hostId);
            require(problem == null, String.valueOf(problem));
        }
        long staying = hosts.values().stream().filter(host -> !host.leaving).count();
        // During a move, a group has both its old and its new members.
        require(
                replicas >= 0 && replicas <= Limits.MAX_MEMBERS / 2,
                "replicas must be within 0.." + Limits.MAX_MEMBERS / 2 + ", not " + replicas);
        require(
                staying >= Math.max(1, replicas),
                "replicas is " + replicas + ", but only " + staying
                        + " hosts would remain; add a host or lower replicas first");
        require(
                replicas > 0 || hosts.size() <= Limits.MAX_MEMBERS,
                "a group cannot be on all of " + hosts.size() + " hosts; set replicas");
    }

    private static List<String> checkPin(long group, List<String> pinned, Map<String, Host> hosts) {
        List<String> sorted = pinned.stream().distinct().sorted().toList();
        require(
                !sorted.isEmpty() && sorted.size() == pinned.size() && sorted.size() <= Limits.MAX_MEMBERS / 2,
                "group " + group + " must be pinned to 1 to " + Limits.MAX_MEMBERS / 2 + " different hosts, not "
                        + pinned);
        for (String hostId : sorted) {
            Host host = hosts.get(hostId);
            require(
                    host != null && !host.leaving,
                    "group " + group + " is pinned to " + hostId + ", which is unknown or leaving; change the pin");
        }
        return sorted;
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new FlotillaException.InvalidRequest(message);
        }
    }
}
