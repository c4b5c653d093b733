package io.flotilla.sim.fleet.episode;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.fleet.names.Tenant;
import io.flotilla.request.Futures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes calls for names through several callers, which thus have stale ids, and records what they see. */
final class NameLoad {
    record Export(Path file, List<String> words) {}

    /** How often each call has succeeded, or has been repeated. */
    final Map<String, Integer> reached = new TreeMap<>();

    private final Episode episode;
    private final Path directory;
    private final Supplier<NamedGroups> callers;
    private final Map<String, List<Export>> exports = new TreeMap<>();
    /** The calls with an id that have timed out. They are made again much later. */
    private final List<Runnable> repetitions = new ArrayList<>();

    /** By group: repeats the restore that has returned its id. */
    private final Map<Long, Supplier<CompletableFuture<Long>>> restores = new TreeMap<>();

    private int numbers;

    NameLoad(Episode episode, Path directory, Supplier<NamedGroups> callers) {
        this.episode = episode;
        this.directory = directory;
        this.callers = callers;
    }

    /** A command or a query. */
    void call(NameHistory name) {
        long start = name.now();
        Duration timeout = Duration.ofSeconds(3);
        if (episode.numbers.chance(50)) {
            var query = callers.get().query(name.name, new byte[0], timeout);
            observe(name, start, query, answer -> name.saw(start, Tenant.State.of(answer), false));
            return;
        }
        String word = name.name + "/" + ++numbers;
        var write = callers.get().propose(name.name, Tenant.word(word), timeout);
        observe(name, start, write, result -> name.saw(start, Tenant.State.of(result.data()), true));
        onFailure(write, failure -> {
            if (failure.outcome() == Outcome.NOT_APPLIED) {
                name.refused.add(word);
            }
        });
    }

    /** A random change, whose timeout may be too short. */
    void change(NameHistory name) {
        Duration timeout = Duration.ofMillis(episode.numbers.pick(3, 20, 100, 5_000, 20_000, 20_000));
        long groupId = name.lastId();
        List<Export> own = exports.getOrDefault(name.name, List.of());
        List<Export> all = exports.values().stream().flatMap(List::stream).toList();
        int dice = (int) episode.numbers.below(100);
        if (dice < 10 && !repetitions.isEmpty()) {
            repetitions.remove(0).run();
            reached.merge("repetition", 1, Integer::sum);
        } else if (groupId == NameHistory.ABSENT || dice < 20) {
            var unused = all.isEmpty() || episode.numbers.chance(50)
                    ? create(name, timeout)
                    : restore(name, 0, pick(all), timeout);
        } else if (dice < 45 || own.isEmpty()) {
            var unused = export(name, timeout);
        } else if (dice < 75) {
            var unused = restore(name, groupId, pick(own), timeout);
        } else {
            var unused = destroy(name, dice < 88 ? groupId : NameHistory.ANY_GROUP, timeout);
        }
    }

    CompletableFuture<Long> create(NameHistory name, Duration timeout) {
        long start = name.now();
        CompletableFuture<Long> created = counted("create", callers.get().create(name.name, timeout));
        observe(name, start, created, groupId -> name.sawId(start, groupId));
        return created;
    }

    CompletableFuture<Export> export(NameHistory name, Duration timeout) {
        long start = name.now();
        Path file = directory.resolve("tenant-" + ++numbers);
        return counted("export", callers.get().export(name.name, file, timeout)).thenApply(info -> {
            Tenant.State state = Tenant.State.ofExport(file);
            name.saw(start, state, false);
            Export export = new Export(file, state.words());
            exports.computeIfAbsent(name.name, any -> new ArrayList<>()).add(export);
            return export;
        });
    }

    /** @param oldId 0 for a free name */
    CompletableFuture<Long> restore(NameHistory name, long oldId, Export export, Duration timeout) {
        long start = name.now();
        name.mayRestore(export.words);
        CompletableFuture<Long> restored = oldId == 0
                ? counted("restore", callers.get().restore(name.name, export.file, timeout))
                : ending(
                        name.mayEnd(oldId),
                        name,
                        counted("replace", callers.get().replace(name.name, oldId, export.file, timeout)));
        var unused = restored.thenAccept(groupId -> {
            name.onRestored(groupId, export.words);
            restores.put(groupId, () -> restore(name, oldId, export, Episode.TIMEOUT));
            name.sawId(start, groupId);
        });
        repeatLater(restored, () -> restore(name, oldId, export, Episode.TIMEOUT));
        return restored;
    }

    /** Repeats the restore that has made a name's present group, if any. No other change may be running. */
    void requireRepeatable(long groupId) {
        Supplier<CompletableFuture<Long>> again = restores.get(groupId);
        if (again != null) {
            long answer = episode.await(again.get());
            episode.require(answer == groupId, () -> "the restore of group " + groupId + " is repeated as " + answer);
            reached.merge("finished restore repeated", 1, Integer::sum);
        }
    }

    CompletableFuture<?> destroy(NameHistory name, long groupId, Duration timeout) {
        NameHistory.Ending ending = name.mayEnd(groupId);
        if (groupId == NameHistory.ANY_GROUP) {
            return ending(ending, name, counted("destroy", callers.get().destroy(name.name, timeout)));
        }
        var destroyed = counted("destroy by id", callers.get().destroy(name.name, groupId, timeout));
        repeatLater(destroyed, () -> destroy(name, groupId, Episode.TIMEOUT));
        return ending(ending, name, destroyed);
    }

    private void repeatLater(CompletableFuture<?> call, Supplier<CompletableFuture<?>> again) {
        onFailure(call, failure -> {
            if (failure instanceof FlotillaException.DeadlineExceeded) {
                repetitions.add(() -> {
                    var unused = again.get();
                });
            }
        });
    }

    private static <T extends @Nullable Object> CompletableFuture<T> ending(
            NameHistory.Ending ending, NameHistory name, CompletableFuture<T> call) {
        return call.whenComplete((result, cause) -> {
            ending.end = name.now();
            ending.succeeded = cause == null;
            ending.refused = cause != null && Futures.toFlotillaException(cause).outcome() == Outcome.NOT_APPLIED;
        });
    }

    private <T extends @Nullable Object> CompletableFuture<T> counted(String kind, CompletableFuture<T> call) {
        var unused = call.thenRun(() -> reached.merge(kind, 1, Integer::sum));
        return call;
    }

    private static <T extends @Nullable Object> void observe(
            NameHistory name, long start, CompletableFuture<T> call, Consumer<T> onAnswer) {
        var unused = call.thenAccept(onAnswer);
        onFailure(call, failure -> {
            if (failure instanceof FlotillaException.UnknownGroup) {
                name.sawId(start, NameHistory.ABSENT);
            }
        });
    }

    private static void onFailure(CompletableFuture<?> call, Consumer<FlotillaException> action) {
        var unused = call.whenComplete((result, cause) -> {
            if (cause != null) {
                action.accept(Futures.toFlotillaException(cause));
            }
        });
    }

    private <T> T pick(List<T> choices) {
        return choices.get((int) episode.numbers.below(choices.size()));
    }
}
