package io.flotilla.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.EngineAgent;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The simulator detects an agent that dies or spins. */
class SimAgentsTest {
    private static final long LONG_NS = 1_000_000_000L;

    private final World world = World.still(Shape.plain());
    private final SimHost host = world.host(1);
    private int turns;

    /** An agent with its own deadline. */
    private abstract class Counting implements EngineAgent {
        @Override
        public int doWork() {
            turns++;
            return 0;
        }

        @Override
        public long nextDeadlineNs() {
            return deadlineNs(host.clock().nanoTime());
        }

        abstract long deadlineNs(long nowNs);

        @Override
        public String roleName() {
            return "test";
        }
    }

    private void start(EngineAgent agent) {
        new SimAgents(world, host).start(agent, (dead, cause) -> turns = -1);
        for (int i = 0; i < 1_000 && world.step(); i++) {
            // until no event is left
        }
    }

    @Test
    void agentMaySleepBetweenIterations() {
        start(new Counting() {
            @Override
            long deadlineNs(long nowNs) {
                return nowNs + 1;
            }
        });
        assertThat(turns).isEqualTo(1_000);
    }

    @Test
    void anAgentWithoutATimeRunsWhenItIsWoken() {
        start(new Counting() {
            @Override
            long deadlineNs(long nowNs) {
                return Long.MAX_VALUE;
            }
        });
        assertThat(turns).isEqualTo(1);
    }

    @Test
    void detectsSpinningAgentWithDeadlineAlwaysInThePast() {
        EngineAgent agent = new Counting() {
            @Override
            long deadlineNs(long nowNs) {
                return nowNs - 1;
            }
        };
        assertThatThrownBy(() -> start(agent))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.NO_VAIN_WORK + ": ")
                .hasMessageContaining("h1 agent test spins");
    }

    @Test
    void anAgentThatThrowsIsAViolation() {
        EngineAgent agent = new EngineAgent() {
            @Override
            public int doWork() throws Exception {
                throw new java.io.IOException("bad luck");
            }

            @Override
            public String roleName() {
                return "test";
            }
        };
        assertThatThrownBy(() -> start(agent))
                .isInstanceOf(Violation.class)
                .hasMessageStartingWith(Invariant.STAYS_UP + ": ")
                .hasMessageContaining("bad luck");
        assertThat(turns).as("the host was told").isEqualTo(-1);
    }

    /** The agent is not re-entered, does not lose a wake-up, and cannot be stopped during its iteration. */
    @Test
    void everythingGoesOnWhileAnAgentTakesItsTime() {
        List<String> seen = new ArrayList<>();
        AgentRunner.Running[] itself = new AgentRunner.Running[1];
        EngineAgent slow = new EngineAgent() {
            @Override
            public int doWork() {
                seen.add("begins");
                if (seen.size() == 1) {
                    itself[0].wake();
                    world.after(LONG_NS / 2, () -> seen.add("meanwhile"));
                    world.runFor(LONG_NS);
                } else {
                    assertThat(itself[0].stop(0)).isFalse();
                }
                seen.add("ends");
                return 0;
            }

            @Override
            public String roleName() {
                return "test";
            }
        };
        itself[0] = new SimAgents(world, host).start(slow, (dead, cause) -> turns = -1);
        world.runFor(3 * LONG_NS);
        assertThat(seen).containsExactly("begins", "meanwhile", "ends", "begins", "ends");
    }
}
