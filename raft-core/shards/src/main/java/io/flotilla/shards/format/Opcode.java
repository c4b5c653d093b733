package io.flotilla.shards.format;

import static io.flotilla.shards.format.Opcode.Access.KEYS;
import static io.flotilla.shards.format.Opcode.Access.SERVERS;
import static io.flotilla.shards.format.Opcode.Access.STATUS;
import static io.flotilla.shards.format.Opcode.Access.admin;
import static io.flotilla.shards.format.Opcode.InHold.REFUSED;
import static io.flotilla.shards.format.Opcode.InHold.RUNS;
import static io.flotilla.shards.format.Opcode.Use.ANY_QUERY;
import static io.flotilla.shards.format.Opcode.Use.COMMAND;
import static io.flotilla.shards.format.Opcode.Use.COMMAND_OR_QUERY;
import static io.flotilla.shards.format.Opcode.Use.MAP_COMMAND;
import static io.flotilla.shards.format.Opcode.Use.QUERY;
import static io.flotilla.statemachine.ReserveUse.HALF;
import static io.flotilla.statemachine.ReserveUse.MOST;
import static io.flotilla.statemachine.ReserveUse.NONE;

import io.flotilla.statemachine.ReserveUse;
import org.jspecify.annotations.Nullable;

/**
 * The kinds of commands and queries, with all their rules. The code is the first byte of each.
 *
 * <p>A command that runs the application can add any amount of data, so it gets at most half of the disk reserve. The
 * other commands free space or operate the service; a move checks the space for its rows itself.
 */
public enum Opcode {
    /**
     * A user's command or query: the length of the routing key (u8), that key, the lowest byte of the repair count
     * under which a command may run, and the payload.
     */
    USER(1, COMMAND_OR_QUERY, KEYS, 1, NONE, RUNS),
    /** Asks for a {@code KeyPage}: the stored key at which it starts, and the most keys. */
    LIST(2, QUERY, KEYS, 1, NONE, RUNS),
    /** Asks for the {@link ShardState} or the {@link ShardMap}. */
    STATE(3, ANY_QUERY, STATUS, 1, NONE, RUNS),
    /** Asks for a {@link Report}. */
    REPORT(4, ANY_QUERY, STATUS, 1, NONE, RUNS),
    /** Asks for the next {@code Step.Take}: the move, the hash, the offset, and the most bytes. */
    PAGE(5, QUERY, SERVERS, 1, NONE, RUNS),
    /**
     * A user's command with more fields before its payload: the application version that it needs (i32), the length of
     * its request id (u8), and unless that is 0, the id and its retention in seconds (i32).
     */
    EXTENDED(6, COMMAND, KEYS, 2, NONE, RUNS),
    /** A {@link FindQuery}. */
    FIND(7, QUERY, KEYS, 1, NONE, RUNS),
    /** Asks for a page of the {@code EventTable}. */
    EVENTS(8, QUERY, SERVERS, 1, NONE, REFUSED),
    /** Asks for the {@code HiddenTotals}. */
    TOTALS(9, QUERY, SERVERS, 1, NONE, RUNS),
    /** Deletes delivered events from the {@code EventTable}. */
    DELIVERED(10, COMMAND, SERVERS, 2, MOST, REFUSED),
    /** A {@link Delivery}. */
    DELIVER(11, COMMAND, SERVERS, 3, HALF, RUNS),
    /** A list of {@link Settlement}s. A refused message runs the application. */
    SETTLE(12, COMMAND, SERVERS, 3, HALF, REFUSED),
    /** Asks for the {@link Receiver}, without its version. */
    RECEIVER(13, QUERY, SERVERS, 1, NONE, RUNS),
    /** Asks for the {@code ShardItem}s of a key: that key, the cursor, and the most items. */
    KEY(14, QUERY, admin("key"), 1, NONE, RUNS),
    /** A {@link BacklogQuery}. */
    BACKLOG(15, QUERY, admin("events"), 1, NONE, RUNS),

    // The records of Step have these names.
    EXPECT(16, COMMAND, SERVERS, 1, MOST, RUNS),
    BEGIN(17, COMMAND, SERVERS, 1, MOST, RUNS),
    CANCEL(18, COMMAND, SERVERS, 1, MOST, RUNS),
    GIVE(19, COMMAND, SERVERS, 1, MOST, RUNS),
    TAKE(20, COMMAND, SERVERS, 1, MOST, RUNS),
    DROP(21, COMMAND, SERVERS, 1, MOST, RUNS),
    RETIRE(22, COMMAND, SERVERS, 1, MOST, RUNS),
    FENCE(23, COMMAND, SERVERS, 1, MOST, RUNS),
    RESOLVE(24, COMMAND, SERVERS, 1, MOST, RUNS),
    ENABLE(25, COMMAND, SERVERS, 1, MOST, RUNS),
    UPGRADE(26, COMMAND, SERVERS, 2, MOST, RUNS),
    HOLD(27, COMMAND, SERVERS, 3, MOST, RUNS),
    ACKNOWLEDGE(28, COMMAND, admin("acknowledge-repair"), 3, MOST, RUNS),
    SET_CLOCK(37, COMMAND, SERVERS, 3, MOST, RUNS),
    RAISE_FORMAT(39, COMMAND, SERVERS, 3, MOST, RUNS),
    MARK_SIZE(40, COMMAND, SERVERS, 4, MOST, RUNS),
    FORGET_RELEASES(41, COMMAND, SERVERS, 4, MOST, RUNS),
    RECORD_CALLS(42, COMMAND, SERVERS, 4, MOST, RUNS),

    /** A {@link RecordedEntry}. The rules of the command within it apply. */
    RECORDED(43, COMMAND, SERVERS, 4, NONE, RUNS),

    /** A list of {@code HandledEvent}s. */
    HANDLED(44, COMMAND, SERVERS, 5, MOST, REFUSED),
    /** Deletes an event or a message: its arrival, and its id as text. */
    SKIP(29, COMMAND, admin("skip"), 3, MOST, REFUSED),
    /** Fires the timers that are due, up to a count. In a {@link RecordedEntry}, those timers follow. */
    FIRE(30, COMMAND, SERVERS, 3, HALF, RUNS),
    /** A {@code Renewal}: the seconds to keep all ids, then each id's routing key, the id, and its retention. */
    RENEW(31, COMMAND, SERVERS, 3, MOST, RUNS),
    /** A {@link SearchQuery}. */
    SEARCH(38, QUERY, KEYS, 1, NONE, RUNS),

    /** The number of groups. */
    RESIZE(32, MAP_COMMAND, admin("resize"), 1, MOST, RUNS),
    /** The number that the map had when the caller saw the loss. */
    ACCEPT_LOSS(33, MAP_COMMAND, admin("accept-loss"), 1, MOST, RUNS),
    /** The version and the repair count that the map must have, and its new content. */
    REPLACE(34, MAP_COMMAND, SERVERS, 1, MOST, RUNS),
    /** Asks for a {@code Reconciliation}. */
    RECONCILE(35, MAP_COMMAND, admin("reconcile"), 1, MOST, RUNS),
    /** {@link Survivors}. It also asks for a {@code Reconciliation}, but gives up no group. */
    SURVIVORS(36, MAP_COMMAND, admin("survivors"), 1, MOST, RUNS);

    /** Whether an opcode is a command or a query, and for which groups. The default is a group with keys. */
    enum Use {
        COMMAND,
        QUERY,
        COMMAND_OR_QUERY,
        /** A query of a group with keys, or of the map. */
        ANY_QUERY,
        MAP_COMMAND
    }

    /** What a backup's hold does to an opcode. */
    enum InHold {
        RUNS,
        REFUSED
    }

    /** The clients that may send an opcode. Servers may send all. */
    public enum Clients {
        /** Those with access to the key, the listing or the search. */
        WITH_KEY_ACCESS,
        /** Those that may look up the group. */
        WITH_STATUS_ACCESS,
        ADMINISTRATORS,
        NO_CLIENT
    }

    /** @param service the name under which an administrator's call is checked; otherwise empty */
    public record Access(Clients clients, String service) {
        static final Access KEYS = new Access(Clients.WITH_KEY_ACCESS, "");
        static final Access STATUS = new Access(Clients.WITH_STATUS_ACCESS, "");
        static final Access SERVERS = new Access(Clients.NO_CLIENT, "");

        static Access admin(String name) {
            return new Access(Clients.ADMINISTRATORS, "flotilla.shards." + name);
        }
    }

    private static final @Nullable Opcode[] BY_CODE = new Opcode[256];

    static {
        for (Opcode each : values()) {
            BY_CODE[each.code] = each;
        }
    }

    private final int code;
    private final Use use;

    @SuppressWarnings("ImmutableEnumChecker") // the record is immutable
    private final Access access;

    private final int firstFormat;
    private final ReserveUse reserveUse;
    private final InHold inHold;

    /** @param firstFormat the lowest state format in which a command has an effect */
    Opcode(int code, Use use, Access access, int firstFormat, ReserveUse reserveUse, InHold inHold) {
        this.code = code;
        this.use = use;
        this.access = access;
        this.firstFormat = firstFormat;
        this.reserveUse = reserveUse;
        this.inHold = inHold;
    }

    /** Returns the opcode of a first byte, signed or not; null if there is none. */
    public static @Nullable Opcode of(int code) {
        return BY_CODE[code & 0xFF];
    }

    public static Wire.Malformed unknown(int code) {
        return new Wire.Malformed("it has the unknown kind " + code);
    }

    public int code() {
        return code;
    }

    public Wire.Writer writer() {
        return new Wire.Writer(code);
    }

    /** A command or a query without arguments. */
    public byte[] toBytes() {
        return new byte[] {(byte) code};
    }

    /** Whether the map, or else a group with keys, takes it as a command, or else as a query. */
    public boolean isFor(boolean map, boolean command) {
        return switch (use) {
            case COMMAND -> !map && command;
            case QUERY -> !map && !command;
            case COMMAND_OR_QUERY -> !map;
            case ANY_QUERY -> !command;
            case MAP_COMMAND -> map && command;
        };
    }

    public Access access() {
        return access;
    }

    /** Whether the group has the first format of this opcode. */
    public boolean isEnabledIn(ShardState state) {
        return state.format() >= firstFormat;
    }

    public ReserveUse reserveUse() {
        return reserveUse;
    }

    public boolean isRefusedInHold() {
        return inHold == REFUSED;
    }
}
