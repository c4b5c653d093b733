package io.flotilla.sim.fleet;

import io.flotilla.config.EngineConfig;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.config.Limits;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.model.EntryBlock;
import io.flotilla.sim.FiniteResources;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one run, drawn from its seed.
 *
 * @param groups the number of groups that exist at the start
 * @param electionMs the shortest election timeout
 * @param electionSpread each replica's election timeout is 1 to this many times {@code electionMs}
 * @param unseenBuild whether the run ends with a change of build that one host learns of only from its peers
 * @param largeResults whether some commands have results that reach the limits on result memory
 * @param timers whether the state machines use group time, timers and leader tasks
 */
record FleetSettings(
        Theme theme,
        Shape shape,
        EngineConfig engine,
        InternalLimits limits,
        int groups,
        boolean placement,
        boolean balancer,
        int electionMs,
        int electionSpread,
        long snapshotEntries,
        long retainLogBytes,
        boolean unseenBuild,
        boolean largeResults,
        boolean timers) {

    static final int TYPICAL_COMMAND_BYTES = 100;
    static final int LONG_COMMAND_BYTES = 300;
    static final int LARGE_COMMAND_BYTES = 8_000;

    /** Cuts only the large commands of a run with finite links. */
    private static final int LARGE_PART_BYTES = 3_000;

    /** The headers of a part's block, of its entry and of the part itself. */
    private static final int PART_HEADER_BYTES =
            EntryBlock.HEADER_LENGTH + EntryBlock.ENTRY_HEADER_LENGTH + 2 * Integer.BYTES;

    private static final int FINITE_PERCENT = 30;

    static FleetSettings draw(SeededNumbers numbers) {
        Theme theme = List.of(Theme.values()).get((int) numbers.below(Theme.values().length));
        int electionMs = (int) numbers.pick(300, 500, 1000);
        int groups = (int)
                switch (theme) {
                    case LEASES -> 1;
                    case MEMBERSHIP -> numbers.pick(1, 1, 2);
                    case IDLE -> numbers.pick(8, 24, 60);
                    case GENERAL, PLACEMENT, LIFE_CYCLE, APPLICATION -> numbers.pick(1, 3, 6, 9);
                };
        boolean placement = switch (theme) {
            case PLACEMENT -> true;
            case LEASES, MEMBERSHIP -> false;
            case GENERAL, LIFE_CYCLE, APPLICATION, IDLE -> numbers.chance(40);
        };
        Shape shape = Shape.plain()
                .with(Setting.HOSTS, theme == Theme.LEASES ? 3 : numbers.pick(3, 4, 4, 5, 6))
                .with(Setting.TCP, numbers.pick(0, 1))
                .with(Setting.CPU_US, numbers.pick(10, 300, 3000))
                .with(Setting.DISK_US, numbers.pick(50, 1000, 5000))
                .with(Setting.NET_US, numbers.pick(50, 500, 2000))
                .with(Setting.CONNECTION_TIMEOUT_MS, numbers.pick(300, 2000));
        if (numbers.chance(FINITE_PERCENT)) {
            shape = FiniteResources.draw(numbers, shape.with(Setting.ELECTION_MS, electionMs / 2));
            // The checks expect a forwarded write to take less than half an election timeout.
            electionMs = 2 * shape.number(Setting.ELECTION_MS);
        }
        InternalLimits limits = drawLimits(numbers, shape);
        boolean largeResults = numbers.chance(15) && FiniteResources.maxCommandBytes(shape) >= Limits.MAX_FRAME_BYTES;
        EngineConfig engine = drawEngine(numbers, electionMs);
        return new FleetSettings(
                theme,
                shape,
                largeResults ? engine.withMaxBytesInMemory(16L << 20) : engine,
                limits,
                groups,
                placement,
                theme != Theme.LEASES && numbers.chance(30),
                electionMs,
                (int) numbers.pick(1, 1, 3),
                numbers.pick(5, 30, 1_000_000),
                numbers.pick(0, 0, 0, 500, 5_000),
                numbers.below(4) == 3,
                largeResults,
                numbers.chance(40));
    }

    private static InternalLimits drawLimits(SeededNumbers numbers, Shape shape) {
        int messageBytes = (int) numbers.pick(100, 100, 1000, Limits.MAX_MESSAGE_BYTES);
        int sessions = (int) numbers.pick(2, 4, Limits.MAX_SESSIONS);
        int pacedRounds = (int) numbers.pick(16, 256);
        int groupsInProgress = (int) numbers.pick(2, 1024);
        int manyAwake = (int) numbers.pick(1, 1024, 1024);
        boolean fewBlocks = numbers.below(2) == 0;
        long maxLogBytes = numbers.pick(1000, Long.MAX_VALUE, Long.MAX_VALUE);
        long laggingLogBytes = numbers.pick(4_000, InternalLimits.PRODUCTION.laggingLogBytes());
        long maxResultBytes = numbers.pick(0, Long.MAX_VALUE, Long.MAX_VALUE);
        int partBytes = drawPartBytes(numbers, shape);
        // The lowered limit leaves room for the same number of commands, whether they are cut or not.
        long logBlocks =
                fewBlocks ? LogBound.SMALL_BLOCKS * blocksOf(TYPICAL_COMMAND_BYTES, partBytes) : Long.MAX_VALUE;
        return new InternalLimits(
                messageBytes,
                sessions,
                pacedRounds,
                groupsInProgress,
                manyAwake,
                logBlocks,
                maxLogBytes,
                laggingLogBytes,
                maxResultBytes,
                partBytes,
                InternalLimits.Deferral.PRODUCTION);
    }

    /** Five of six runs cut commands. A typical command then has two or three parts, which keeps the runs cheap. */
    private static int drawPartBytes(SeededNumbers numbers, Shape shape) {
        int whole = Integer.MAX_VALUE;
        return (int) numbers.pick(40, shape.is(Setting.LINK_KBIT) ? LARGE_PART_BYTES : 40, 50, 60, 80, whole);
    }

    /** The log blocks of a command: its parts and its tail, or one if it is not cut. */
    private static int blocksOf(int commandBytes, int partBytes) {
        return commandBytes <= partBytes ? 1 : (commandBytes - 1) / partBytes + 2;
    }

    /** Whether commands far below the frame size are cut into parts. */
    boolean cutsCommands() {
        return limits.maxPartBytes() != Integer.MAX_VALUE;
    }

    /** Whether the parts are smaller than a typical command. */
    boolean hasTinyParts() {
        return limits.maxPartBytes() < TYPICAL_COMMAND_BYTES;
    }

    /** Whether some commands fill a finite link. With tiny parts, each of them would have hundreds. */
    boolean hasLargeCommands() {
        return isFinite() && !lowersLogMemory() && !hasTinyParts();
    }

    /** The bytes that the headers of their parts add to commands of this total size. */
    long partHeaderBytes(long commandBytes) {
        return commandBytes * PART_HEADER_BYTES / limits.maxPartBytes();
    }

    /**
     * The round trips that the run's longest command needs to reach a member, beyond the first. Each part is a block,
     * and a round trip carries one window of messages. Zero if the command is not cut, or fits the window.
     */
    int extraRoundTrips() {
        int commandBytes = hasLargeCommands() ? LARGE_COMMAND_BYTES : LONG_COMMAND_BYTES;
        return (int) ((blocksOf(commandBytes, limits.maxPartBytes()) - 1) / blocksPerWindow(commandBytes));
    }

    /** The time that the replication window needs for this many entries, if each is a block of its own. */
    long replicationMs(long entries) {
        return entries * roundTripMs() / blocksPerWindow(LONG_COMMAND_BYTES);
    }

    /** The number of commands of this size, or of their parts, that one round trip carries. */
    private long blocksPerWindow(int commandBytes) {
        int blockBytes = Math.min(commandBytes, limits.maxPartBytes()) + PART_HEADER_BYTES;
        return Math.max(1L, limits.maxMessageBytes() / blockBytes) * engine.maxInflightMessages();
    }

    /** The time of the {@link #extraRoundTrips} between healthy hosts. */
    long partsMs() {
        return extraRoundTrips() * roundTripMs();
    }

    /** The time for one message and its answer between healthy hosts, with one access to the disk. */
    long roundTripMs() {
        long networkUs = shape.get(Setting.ROUND_TRIP_US) + 2 * shape.get(Setting.NET_US);
        long diskUs = shape.get(Setting.FLUSH_US) + shape.get(Setting.DISK_US);
        return 1 + (networkUs + diskUs + 2 * shape.get(Setting.CPU_US)) / 1000;
    }

    private static EngineConfig drawEngine(SeededNumbers numbers, int electionMs) {
        return new EngineConfig(
                (int) numbers.pick(1, 1, 2, 3, 4),
                (int) numbers.pick(1, 2),
                1,
                false,
                numbers.chance(30),
                Math.min(100, electionMs / 5),
                Limits.MAX_FRAME_BYTES,
                (int) numbers.pick(1, 1, 4, 256),
                (int) numbers.pick(0, 200, 1 << 20),
                EngineConfig.DEFAULT.stuckAfterMs(),
                EngineConfig.DEFAULT.maxBytesInMemory(),
                numbers.chance(90),
                (int) numbers.pick(1, 2, 256),
                numbers.pick(0, 4_000, 40_000));
    }

    /** Null without a balancer. With placement, every second group has a preferred host. */
    @Nullable
    LeaderBalancing leaderBalancing() {
        return balancer
                ? LeaderBalancing.DEFAULT.withPreferredHosts(
                        group -> placement && group % 2 == 0 ? Set.of("h" + (group % 3 + 1)) : Set.of())
                : null;
    }

    /**
     * Whether links, disks and state machines have a finite speed. Commands and snapshots are then large enough to fill
     * a link.
     */
    boolean isFinite() {
        return shape.is(Setting.LINK_KBIT);
    }

    boolean lowersLogMemory() {
        return limits.maxLogBytes() != Long.MAX_VALUE;
    }

    int longestElectionMs() {
        return electionMs * electionSpread;
    }

    @Override
    public String toString() {
        return theme + ", " + shape.get(Setting.HOSTS) + " hosts, " + groups + " groups, placement " + placement
                + ", balancer " + balancer + ", election timeout " + electionMs + " to " + longestElectionMs()
                + " ms, snapshots after " + snapshotEntries + " entries, " + retainLogBytes
                + " bytes retained, unseen build " + unseenBuild + ", large results " + largeResults + ", timers "
                + timers + ", " + limits
                + ", " + engine + (isFinite() ? ", " + FiniteResources.describe(shape) : "");
    }
}
