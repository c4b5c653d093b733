package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.server.AdminCall.Position;
import org.junit.jupiter.api.Test;

class CommandPauseTest {
    private static final Position PAUSED = new Position(3, 100);

    @Test
    void cutCountsOnlyWithinTheLogOfThePausedLeader() {
        assertThatCode(() -> CommandPause.check(7, PAUSED, PAUSED)).doesNotThrowAnyException();
        assertThatCode(() -> CommandPause.check(7, PAUSED, new Position(3, 99))).doesNotThrowAnyException();
        assertThatThrownBy(() -> CommandPause.check(7, PAUSED, new Position(3, 101)))
                .hasMessage("group 7 was not cut within the pause of 2 s");
        assertThatThrownBy(() -> CommandPause.check(7, PAUSED, new Position(4, 100)))
                .hasMessage("the leader of group 7 has changed");
        assertThatThrownBy(() -> CommandPause.check(7, null, PAUSED)).hasMessage("the leader of group 7 has changed");
    }
}
