package io.flotilla.sim.fleet.episode;

import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** The episodes that end a run of the fleet simulation. */
public final class Episodes {
    /** The body of an episode. It may export snapshots to the directory {@code exports}. */
    public interface Script {
        void run(long seed, Path exports);
    }

    /** An episode, and its name in the trace and in the coverage report. */
    public record Entry(String name, Script script) {}

    /** The fleet seeds whose ordinal is {@code offset} modulo {@code period} take the entries in turn. */
    private record Row(int period, int offset, List<Entry> entries) {}

    /** Every run draws one of these. */
    public static final List<Entry> SHORT = Stream.concat(
                    kinds(Neighbours.Kind.values(), Neighbours::run).stream(),
                    Stream.of(Histories.Kind.values())
                            .map(kind -> new Entry(
                                    "episode " + kind, (seed, exports) -> Histories.run(seed, kind, exports))))
            .toList();

    /** A seed runs one entry of each row that matches it. */
    private static final List<Row> LONG = List.of(
            new Row(4, 0, kinds(SnapshotFaults.Kind.values(), SnapshotFaults::run)),
            new Row(8, 1, single("directories", DirectoryFaults::run)),
            new Row(8, 2, kinds(StateDiskFaults.Kind.values(), StateDiskFaults::run)),
            new Row(8, 7, kinds(FullStateDisks.Kind.values(), FullStateDisks::run)),
            new Row(8, 2, kinds(RestoreFaults.Kind.values(), RestoreFaults::run)),
            new Row(8, 3, single("large messages", LargeMessages::run)),
            new Row(8, 3, single("a stalled client", StalledClient::run)),
            new Row(4, 3, single("slow lookups", SlowLookups::run)),
            new Row(4, 0, single("ordered writes", OrderedWrites::run)),
            new Row(4, 1, List.of(new Entry("episode with waiting queries", Waiters::run))),
            new Row(4, 2, single("expiring sessions", ExpiringSessions::run)),
            new Row(16, 4, single("an outage on thin links", ThinLinkOutage::run)),
            new Row(8, 5, kinds(IncompleteBatches.Kind.values(), IncompleteBatches::run)),
            new Row(8, 4, single("loops over all groups", Loops::run)),
            new Row(8, 6, single("forgotten peers", ForgottenPeers::run)),
            new Row(4, 2, single("edited initial members", EditedMembers::run)),
            new Row(4, 1, single("a rolling restart", RollingRestart::run)),
            new Row(4, 2, single("returning hosts", ReturningHosts::run)),
            new Row(2, 1, single("refused connections", RefusedConnections::run)),
            new Row(4, 3, single("an absent host", AbsentHost::run)),
            new Row(8, 6, List.of(new Entry("episode with a restored cluster", RestoredCluster::run))),
            new Row(8, 7, kinds(LinkEpisode.Kind.values(), LinkEpisode::run)),
            new Row(8, 7, single("a witness and a drain", WitnessDrain::run)),
            new Row(4, 0, single("a divergent replica", DivergentReplica::run)),
            new Row(4, 1, single("a growing cluster", Growth::run)),
            new Row(4, 2, single("a lone founder", LoneFounder::run)),
            new Row(4, 1, single("ordinary work", OrdinaryWork::run)),
            new Row(4, 3, List.of(new Entry("episode with versions of new groups", NewGroupVersions::run))),
            new Row(
                    4,
                    0,
                    Stream.of(NamedTenants.Kind.values())
                            .map(kind -> new Entry(
                                    "episode " + kind,
                                    (seed, exports) ->
                                            NamedTenants.run(seed, kind, NamedTenants.Mistake.NONE, exports)))
                            .toList()),
            new Row(
                    4,
                    2,
                    Stream.of(ReplacedHistory.Kind.values())
                            .map(kind -> new Entry(
                                    "episode " + kind, (seed, exports) -> ReplacedHistory.run(seed, kind, exports)))
                            .toList()));

    private Episodes() {}

    /** The long episodes of a seed. They are assigned in turn, so that few seeds reach them all. */
    public static List<Entry> longOf(long seed) {
        long ordinal = 2 * Math.floorDiv(seed, 4) + (seed & 1); // two of four consecutive seeds are fleet seeds
        return LONG.stream()
                .filter(row -> Math.floorMod(ordinal, row.period) == row.offset)
                .map(row -> row.entries.get(Math.floorMod(ordinal / row.period, row.entries.size())))
                .toList();
    }

    /** The names of all episodes. */
    public static List<String> names() {
        return Stream.concat(SHORT.stream(), LONG.stream().flatMap(row -> row.entries.stream()))
                .map(Entry::name)
                .toList();
    }

    private static <K> List<Entry> kinds(K[] kinds, BiConsumer<Long, K> script) {
        return Stream.of(kinds)
                .map(kind -> new Entry("episode " + kind, (seed, exports) -> script.accept(seed, kind)))
                .toList();
    }

    private static List<Entry> single(String subject, LongConsumer script) {
        return List.of(new Entry("episode with " + subject, (seed, exports) -> script.accept(seed)));
    }
}
