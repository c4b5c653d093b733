package io.flotilla.sim;

import io.flotilla.NodeHost;
import io.flotilla.model.Membership;
import java.time.Duration;

/** Sets leases and adds witnesses through random hosts while faults are injected. Any request may fail. */
final class FeatureAdmin {
    private final World world;
    private final Shape shape;
    private boolean stopped;

    FeatureAdmin(World world) {
        this.world = world;
        this.shape = world.shape();
    }

    void start() {
        if (shape.is(Setting.LEASE_MS) || shape.witnesses() > 0) {
            tick();
        }
    }

    void stop() {
        stopped = true;
    }

    private void tick() {
        if (stopped) {
            return;
        }
        long electionNs = shape.get(Setting.ELECTION_MS) * 1_000_000;
        for (long group = 1; group <= shape.get(Setting.GROUPS); group++) {
            SimHost host = world.host(1 + world.numbers().below(shape.get(Setting.HOSTS)));
            setLease(host, group, 3 * electionNs);
            Membership members = world.facts().group(group).members().membership();
            for (SimHost other : world.hosts()) {
                if (other.isWitness(group) && !members.witnesses().containsKey(other.replicaOf(group))) {
                    host.changeMember(group, other, true, 3 * electionNs);
                }
            }
        }
        world.after(electionNs, this::tick);
    }

    /** Mostly restores the configured lease; sometimes shortens it or turns it off. */
    private void setLease(SimHost host, long group, long timeoutNs) {
        long longestMs = shape.get(Setting.LEASE_MS);
        long leaseMs = world.numbers().chance(90) ? longestMs : world.numbers().pick(0, longestMs / 4);
        NodeHost node = host.node();
        if (node != null
                && leaseMs
                        != world.facts()
                                .group(group)
                                .members()
                                .membership()
                                .features()
                                .leaseMs()) {
            var set = node.groups().setLease(group, Duration.ofMillis(leaseMs), Duration.ofNanos(timeoutNs));
            host.mustEnd(set, world.overdueNs(timeoutNs), "setting the lease of group " + group);
        }
    }
}
