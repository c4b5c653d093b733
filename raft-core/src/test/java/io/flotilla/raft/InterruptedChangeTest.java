package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.Membership;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Members lose power at any point of a membership change, also with entries sent but not yet durable. Afterwards the
 * group has a leader, no change in progress, and every committed entry.
 */
@Tag("long")
@Tag("virtual")
class InterruptedChangeTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long PATIENCE = 30 * SECOND;
    private static final int MOST_BETWEEN = 6;

    /** The initial voters, the new voters, the members that are down throughout, and those that lose power. */
    private enum Change {
        /** The learner may have more log than the only voter, and must not take itself for a learner for ever. */
        ONE_GROWS_AND_LOSES_POWER(1, ids(1, 2), 0, ids(1)),
        ONE_GROWS_AND_THE_NEW_ONE_LOSES_POWER(1, ids(1, 2), 0, ids(2)),
        /** The learner may have lost the entry that promoted it, and its vote is needed. */
        ONE_GROWS_AND_BOTH_LOSE_POWER(1, ids(1, 2), 0, ids(1, 2)),
        TWO_BECOME_ONE(2, ids(1), 0, ids(1)),
        ONE_OF_THREE_STAYS(3, ids(1), 0, ids(1, 2, 3)),
        ONE_OF_THREE_IS_EXCHANGED(3, ids(1, 2, 4), 0, ids(1, 2, 3, 4)),
        THE_LEADER_IS_EXCHANGED_AND_ITS_HEIR_FALLS(3, ids(2, 3, 4), 3, ids(2)),
        /**
         * The last entry may be in the log of the leader alone, which it leaves out: the others need its vote, so it
         * has to lead once more.
         */
        THE_LEADER_IS_EXCHANGED_AND_FINDS_NO_HEIR(3, ids(2, 3, 4), 3, ids(1, 2, 4)),
        ALL_ARE_EXCHANGED(3, ids(4, 5, 6), 0, ids(1, 4));

        private final int founders;

        @SuppressWarnings("ImmutableEnumChecker") // only read
        private final long[] target;

        private final long dead;

        @SuppressWarnings("ImmutableEnumChecker") // only read
        private final long[] victims;

        Change(int founders, long[] target, long dead, long[] victims) {
            this.founders = founders;
            this.target = target;
            this.dead = dead;
            this.victims = victims;
        }

        private static long[] ids(long... ids) {
            return ids;
        }
    }

    @ParameterizedTest
    @EnumSource
    void groupSurvivesAnInterruptionAtEveryStep(Change change) {
        for (long slowDisk : change.victims) {
            for (int between = 1; between <= MOST_BETWEEN; between++) {
                int moment = 1;
                while (new Run(change, slowDisk, moment, between).isCutShort()) {
                    moment++;
                }
                assertThat(moment).as("moments").isGreaterThan(5);
            }
        }
    }

    /** One change, in which a command is proposed at some moment, and power is lost a little later. */
    private static final class Run {
        private final Change change;
        private final String name;
        private final ProtocolCluster cluster;
        private boolean cut;
        private long committed;
        private long committedTerm;

        Run(Change change, long slowDisk, int moment, int between) {
            this.change = change;
            name = change + ", the disk of " + slowDisk + " is slow, a command after " + moment
                    + " messages and writes, power lost after " + between + " more";
            cluster = ProtocolCluster.ofVoters(change.founders, 1);
            cluster.campaign(1);
            cluster.propose(1, "before");
            cluster.stabilize();
            LongStream.of(change.target).filter(id -> id > change.founders).forEach(cluster::join);
            cluster.lose(this::isLost);
            cluster.slowDisk(slowDisk);
            cluster.after(moment, () -> {
                if (cluster.node(1).raft().role() == RoleKind.LEADER
                        && cluster.node(1).raft().canPropose()) {
                    cluster.propose(1, "meanwhile");
                }
                cluster.after(between, this::losePower);
            });
        }

        /** Plays it. @return false if the change was over before that moment */
        boolean isCutShort() {
            long[] all = LongStream.rangeClosed(1, 6).toArray();
            cluster.node(1)
                    .step(new LocalInput.Reconfigure(
                            ProtocolCluster.voters(change.target), ProtocolCluster.stores(all)));
            await(true);
            if (!cut) {
                return false;
            }
            await(false);
            ProtocolNode leader = cluster.leader();
            assertThat(leader.disk().termAt(committed)).as(words()).isEqualTo(committedTerm);
            return true;
        }

        private boolean isLost(Message message) {
            return isGone(message.from())
                    || isGone(message.to())
                    || (!cut
                            && message instanceof Message.TimeoutNow
                            && change == Change.THE_LEADER_IS_EXCHANGED_AND_FINDS_NO_HEIR);
        }

        /** Dead, or removed: its host has deleted it. */
        private boolean isGone(long id) {
            return id == change.dead || cluster.node(id).isRemoved();
        }

        private void losePower() {
            cut = true;
            for (ProtocolNode node : cluster.nodes()) {
                if (node.raft().commitIndex() > committed) {
                    committed = node.raft().commitIndex();
                    committedTerm = node.raft().termAt(committed);
                }
            }
            for (long victim : change.victims) {
                cluster.node(victim).restart(0);
            }
        }

        private void await(boolean orCut) {
            long end = cluster.nowNs() + PATIENCE;
            while (!isSettled() && !(orCut && cut)) {
                assertThat(cluster.nowNs()).as(words()).isLessThan(end);
                cluster.run(SECOND / 100);
            }
        }

        /**
         * There is a leader with a fully committed log, and every member agrees with it. The change has finished, or
         * never began.
         */
        private boolean isSettled() {
            ProtocolNode leader = null;
            for (ProtocolNode node : cluster.nodes()) {
                if (node.raft().role() == RoleKind.LEADER && !isGone(node.id())) {
                    leader = node;
                }
            }
            if (leader == null || leader.raft().commitIndex() != leader.raft().lastIndex()) {
                return false;
            }
            Membership now = leader.raft().membership();
            List<Long> voters = List.copyOf(now.voters().keySet());
            boolean isDone = voters.equals(Arrays.stream(change.target).boxed().toList());
            boolean isAsBefore = cut
                    && voters.equals(
                            LongStream.rangeClosed(1, change.founders).boxed().toList());
            return !now.isChanging() && (isDone || isAsBefore);
        }

        private String words() {
            StringBuilder words = new StringBuilder(name);
            cluster.nodes()
                    .forEach(node -> words.append('\n').append(node.raft().obstacles(cluster.nowNs())));
            return words.toString();
        }
    }
}
