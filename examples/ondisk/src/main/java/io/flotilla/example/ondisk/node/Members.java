package io.flotilla.example.ondisk.node;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adds a node to every group, or removes it. All groups start the change together and finish it on their own;
 * repeating a call polls it. Each call returns whether the change is done, and blocks for at most six seconds. Thread
 * safe.
 */
final class Members {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final int CONFLICT = 409;
    private static final int UNKNOWN = 404;
    private static final int UNAVAILABLE = 503;

    private final NodeHost host;
    private final String ownName;
    private final List<Long> groups;

    /** Starts the change in one group. */
    @FunctionalInterface
    private interface Change {
        CompletableFuture<Membership> begin(long group);
    }

    Members(NodeHost host, String ownName, List<Long> groups) {
        this.host = host;
        this.ownName = ownName;
        this.groups = groups;
    }

    /**
     * Makes a node a voter of every group, once it is running and has caught up.
     *
     * @param address its Raft address, {@code ip:port}
     * @throws HttpFailure if it conflicts with the membership
     * @throws FlotillaException if a group has not started the change; retry then
     */
    boolean join(String name, String address) {
        SortedMap<Long, Membership> now = memberships();
        if (!isMember(name, now.values())) {
            refuseWhileChanging(now.values());
        }
        SortedMap<String, String> addresses = new TreeMap<>(host.addresses());
        String known = addresses.get(name);
        if (isMember(name, now.values()) && known != null && !known.equals(address)) {
            throw new HttpFailure(CONFLICT, "<" + name + "> conflict: it is a member already, at " + known);
        }
        addresses.forEach((other, at) -> {
            if (at.equals(address) && !other.equals(name) && isMember(other, now.values())) {
                throw new HttpFailure(CONFLICT, "<" + name + "> conflict: " + address + " is the address of " + other);
            }
        });
        addresses.values().removeIf(address::equals);
        addresses.put(name, address);
        host.setAddresses(addresses);
        return change(
                name,
                group -> host.addMember(group, name, address, TIMEOUT),
                membership -> membership.members().values().stream()
                        .anyMatch(member -> isOn(member, name) && member.target() == MemberRole.VOTER));
    }

    /**
     * Removes a node from every group, or cancels its pending addition.
     *
     * @throws HttpFailure if the node is unknown, or a group would lose its last voter
     * @throws FlotillaException if a group has not started the change; retry then
     */
    boolean remove(String name) {
        if (name.equals(ownName) && groups.stream().map(host::info).allMatch(Members::isRemoved)) {
            return true;
        }
        SortedMap<Long, Membership> now = memberships();
        if (!isMember(name, now.values()) && !host.addresses().containsKey(name)) {
            throw new HttpFailure(
                    UNKNOWN,
                    "<" + name + "> is unknown; known nodes: "
                            + host.addresses().keySet());
        }
        for (Membership membership : now.values()) {
            if (membership.members().values().stream()
                    .noneMatch(member -> !isOn(member, name) && member.target() == MemberRole.VOTER)) {
                throw new HttpFailure(CONFLICT, "<" + name + "> is the last voter; let another node join first");
            }
        }
        return change(
                name,
                group -> isMember(name, List.of(now.get(group)))
                        ? host.groups().removeMember(group, name, TIMEOUT)
                        : CompletableFuture.completedFuture(now.get(group)),
                membership -> membership.members().values().stream()
                        .noneMatch(member -> isOn(member, name) && member.target() != MemberRole.LEAVING));
    }

    /** @param hasStarted whether a group with that membership needs no more requests */
    private boolean change(String name, Change change, Predicate<Membership> hasStarted) {
        SortedMap<Long, CompletableFuture<Membership>> changes = new TreeMap<>();
        groups.forEach(group -> changes.put(group, change.begin(group)));
        boolean done = true;
        for (var each : changes.entrySet()) {
            FlotillaException failure = failure(each.getValue());
            GroupInfo now = host.info(each.getKey());
            if (failure == null || (name.equals(ownName) && isRemoved(now))) {
                continue;
            }
            if (!hasStarted.test(now.membership())) {
                throw failure;
            }
            done = false;
        }
        return done;
    }

    private static @Nullable FlotillaException failure(CompletableFuture<Membership> change) {
        try {
            DiskNode.join(change);
            return null;
        } catch (FlotillaException e) {
            return e;
        }
    }

    /**
     * Rejects an addition while a change is pending. It could otherwise wait forever behind a node that never starts.
     */
    private static void refuseWhileChanging(Collection<Membership> now) {
        TreeSet<String> others = new TreeSet<>();
        for (Membership membership : now) {
            for (Member member : membership.members().values()) {
                if (member.role() != member.target()) {
                    others.add(member.hostId());
                }
            }
        }
        if (!others.isEmpty()) {
            throw new HttpFailure(
                    CONFLICT,
                    "a membership change is pending for " + others
                            + "; wait for it, or cancel an addition with /mraft/del and a removal with /mraft/join");
        }
    }

    private static boolean isMember(String name, Collection<Membership> memberships) {
        return memberships.stream()
                .flatMap(membership -> membership.members().values().stream())
                .anyMatch(member -> isOn(member, name));
    }

    private static boolean isOn(Member member, String name) {
        return member.hostId().equals(name);
    }

    /** A removed replica's view of the membership is stale. */
    private static boolean isRemoved(GroupInfo group) {
        return group.role().equals("removed");
    }

    /** Reads the membership of every group linearizably, because the local view may be stale. */
    private SortedMap<Long, Membership> memberships() {
        List<GroupInfo> infos = groups.stream().map(host::info).toList();
        if (infos.stream().anyMatch(Members::isRemoved)) {
            throw new HttpFailure(UNAVAILABLE, "<" + ownName + "> was removed; send the request to another node");
        }
        SortedMap<Long, CompletableFuture<MembershipEntry>> reads = new TreeMap<>();
        groups.forEach(group -> reads.put(group, host.membership(group, TIMEOUT)));
        SortedMap<Long, Membership> current = new TreeMap<>();
        reads.forEach((group, read) -> current.put(group, DiskNode.join(read).membership()));
        return current;
    }
}
