package io.flotilla.sim.fleet;

import java.util.List;

/** The emphasis of a run. Rare interleavings need a few actions to occur often, which a uniform mix does not give. */
enum Theme {
    GENERAL(),
    PLACEMENT(
            Action.JOIN,
            Action.LEAVE,
            Action.REPLACE,
            Action.PINS,
            Action.REPLICA_COUNT,
            Action.SLOW_RESTORE,
            Action.FAIL_RESTORE),
    MEMBERSHIP(Action.CHANGE_MEMBERS, Action.ADD_MEMBER, Action.REMOVE_LEADER),
    LIFE_CYCLE(
            Action.CREATE,
            Action.DESTROY,
            Action.IMPORT,
            Action.RESTORE,
            Action.DELETE_REPLICA,
            Action.WIPE,
            Action.CLOSE),
    /** The application's bugs and upgrades. */
    APPLICATION(Action.REBUILD, Action.REQUIRE_VERSION, Action.CHANGE_BUILD, Action.THROW_ONCE, Action.THROW_ALWAYS),
    /** One group under {@link QuorumShifts}, and few other actions. */
    LEASES(Action.SNAPSHOT, Action.REFUSE),
    /** Many groups that hibernate between short bursts of requests. */
    IDLE(Action.CUT_LINK, Action.REFUSE, Action.LOSE_FRAMES, Action.TRANSFER);

    @SuppressWarnings("ImmutableEnumChecker") // an unmodifiable list
    final List<Action> frequent;

    Theme(Action... frequent) {
        this.frequent = List.of(frequent);
    }
}
