package io.flotilla.sim.check;

import static io.flotilla.sim.check.FactsDriver.GROUP;
import static io.flotilla.sim.check.FactsDriver.breaks;
import static io.flotilla.sim.check.FactsDriver.commands;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/**
 * {@link CommandsWereProposed}: committed commands were proposed, and were forwarded only by the host that received
 * them.
 */
class CommandsWereProposedTest {
    private static final byte[] COMMAND = "a".getBytes(StandardCharsets.UTF_8);

    @Test
    void proposedCommandMayBeCommitted() {
        FactsDriver tap = FactsDriver.led();
        tap.asks(3, COMMAND);
        tap.savesUnasked(1, null, commands(3, 2, "a"));
        tap.savesUnasked(2, null, commands(3, 2, "a"));
        tap.commits(1, 2, 3);
        assertThat(tap.facts.group(GROUP).committed().last()).isEqualTo(3);
    }

    @Test
    void detectsCommitOfCommandNeverProposed() {
        FactsDriver tap = FactsDriver.led();
        tap.savesUnasked(1, null, commands(3, 2, "a"));
        tap.savesUnasked(2, null, commands(3, 2, "a"));
        breaks(Invariant.NO_PHANTOMS, "nobody asked for what is committed at 3", () -> tap.commits(1, 2, 3));
    }

    @Test
    void onlyTheHostThatReceivedAProposalMayForwardIt() {
        FactsDriver tap = FactsDriver.led();
        breaks(Invariant.ISOLATION, "for which nobody was asked", () -> tap.forwards(2, COMMAND));
        FactsDriver asked = FactsDriver.led();
        asked.asks(2, COMMAND);
        asked.forwards(2, COMMAND);
        breaks(Invariant.ISOLATION, "for which " + asked.hostOf(2) + " was asked", () -> asked.forwards(3, COMMAND));
    }
}
