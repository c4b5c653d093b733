package io.flotilla.schedules;

import io.flotilla.model.Membership;
import io.flotilla.testkit.SeededRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The fixed members of a group under chaos: 1 to 5 voters, sometimes a learner, and sometimes a voter that has not yet
 * learned of its promotion (thesis §4.2.1). The simulator tests membership changes.
 */
record ChaosGroup(int size, Membership membership, Membership oldMembership, long behind) {
    private static final int[] SIZES = {3, 5, 3, 4, 2, 3, 5, 1};

    static ChaosGroup draw(SeededRandom random) {
        int voters = SIZES[random.nextInt(SIZES.length)];
        int size = voters + (random.chance(30) ? 1 : 0);
        Membership plain = ProtocolCluster.membership(voters, size - voters);
        // Of two, the one that knows could need the vote of the other, which may have entries that it lost itself, and
        // never stands.
        if (voters > 2 && random.chance(15)) {
            TreeMap<Long, String> before = new TreeMap<>(plain.voters());
            TreeMap<Long, String> learners = new TreeMap<>(plain.learners());
            learners.put((long) voters, before.remove((long) voters));
            Membership old = new Membership(before, learners, new TreeMap<>(), new TreeSet<>());
            return new ChaosGroup(size, plain, old, voters);
        }
        return new ChaosGroup(size, plain, plain, 0);
    }

    /** The membership in force, as far as a replica knows. */
    Membership knownTo(long id) {
        return id == behind ? oldMembership : membership;
    }
}
