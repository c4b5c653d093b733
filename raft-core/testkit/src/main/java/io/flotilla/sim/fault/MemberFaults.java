package io.flotilla.sim.fault;

import io.flotilla.model.MemberSpec;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import java.util.Map;
import java.util.TreeMap;

/**
 * Requests membership changes at any time, for the whole membership or for one host. A request may be impossible at
 * that moment.
 */
final class MemberFaults {
    /**
     * Requests the membership {@code hosts}, where bit i is host i + 1. Those also in {@code learners} become
     * learners.
     */
    static final SimpleFault RECONFIGURE = SimpleFault.host(
                    "reconfigure",
                    (world, host, own) -> {
                        Map<String, MemberSpec> members = new TreeMap<>();
                        boolean anyVotes = (own[1] & ~own[2]) != 0;
                        for (SimHost each : world.hosts()) {
                            if (isIn(own[1], each)) {
                                boolean learns = anyVotes && isIn(own[2], each);
                                MemberSpec full = learns ? MemberSpec.learner("") : MemberSpec.voter("");
                                members.put(each.toString(), each.isWitness(own[0]) ? MemberSpec.witness("") : full);
                            }
                        }
                        return !members.isEmpty() && host.reconfigure(own[0], members, own[3] * Faults.MS) != null;
                    },
                    Parameter.group(),
                    Parameter.hosts(),
                    Parameter.learners(),
                    Parameter.ms(100, 20_000))
            .in(Shape::changesMembers);

    /** Asks a host to add or remove another one. */
    static final SimpleFault CHANGE_MEMBER = SimpleFault.host(
                    "change-member",
                    (world, host, own) ->
                            host.changeMember(own[0], world.host(own[1]), own[2] == 1, own[3] * Faults.MS),
                    Parameter.group(),
                    Parameter.host("other-host"),
                    new Parameter("add", 0, 1),
                    Parameter.ms(100, 20_000))
            .in(Shape::changesMembers);

    private MemberFaults() {}

    private static boolean isIn(long hosts, SimHost host) {
        return ((hosts >> host.index()) & 1) != 0;
    }
}
