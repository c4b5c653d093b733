package io.flotilla.sim.fleet;

import java.util.EnumSet;
import java.util.Set;

/** The operations and faults that the generator draws from. */
enum Action {
    CREATE,
    DESTROY,
    IMPORT,
    RESTORE,
    DELETE_REPLICA,
    STOP_REPLICA,
    CHANGE_MEMBERS,
    ADD_MEMBER,
    REMOVE_LEADER,
    TRANSFER,
    SET_LEASE,
    SET_COMPRESSION,
    ENABLE_TIME,
    CHECK_CONSISTENCY,
    SNAPSHOT,
    REBUILD,
    REQUIRE_VERSION,
    CHANGE_BUILD,
    DRAIN,
    CLOSE,

    JOIN,
    LEAVE,
    REPLACE,
    ZONES,
    PINS,
    REPLICA_COUNT,
    MOVE_LIMITS,

    CRASH,
    WIPE,
    PAUSE,
    STALL_DISK,
    FILL_DISK,
    SLOW_RESTORE,
    FAIL_RESTORE,
    FAIL_OPEN,
    THROW_ONCE,
    THROW_ALWAYS,
    DECLINE,
    CUT_LINK,
    CUT_ONE_WAY,
    REFUSE,
    LOSE_FRAMES,
    HANG_WORKER,
    ISOLATE,
    HOLD_DATA;

    static final Set<Action> PLACEMENT = EnumSet.range(JOIN, MOVE_LIMITS);
}
