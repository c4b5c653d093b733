package io.flotilla.host.names;

import static io.flotilla.request.Futures.catchIntoFuture;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.SnapshotInfo;
import io.flotilla.engine.runtime.TaskLoop;
import io.flotilla.host.calls.Deadline;
import io.flotilla.request.Futures;
import io.flotilla.request.MessageLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements {@link NamedGroups} for a host or a client. */
public final class CallerNames implements NamedGroups {
    /** Makes a call to a group. */
    @FunctionalInterface
    public interface Sender<T extends @Nullable Object> {
        CompletableFuture<T> send(long groupId, byte[] payload, Duration timeout);
    }

    private final Sender<ProposalResult> proposer;
    private final Sender<byte @Nullable []> reader;
    private final LongConsumer onEnded;
    private final NameCalls calls;
    private final NameRoutes routes;
    private final FileThread files;

    /**
     * @param fileLoop reads and writes the caller's files; {@link #close} stops it
     * @param onEnded gets the id of each group that this caller has destroyed or replaced
     */
    public CallerNames(
            NameCalls calls,
            TaskLoop fileLoop,
            Sender<ProposalResult> proposer,
            Sender<byte @Nullable []> reader,
            LongConsumer onEnded) {
        this.calls = calls;
        this.routes = new NameRoutes(calls);
        this.files = new FileThread(fileLoop);
        this.proposer = proposer;
        this.reader = reader;
        this.onEnded = onEnded;
    }

    @Override
    public CompletableFuture<Long> create(String name, Duration timeout) {
        return checked(name, () -> {
            Deadline deadline = calls.deadline(timeout);
            // All attempts have one id, so that a late one cannot make a group again after its destruction.
            AtomicLong newId = new AtomicLong(calls.newId());
            return learn(
                    name,
                    deadline.retry(
                            "creating " + quoted(name),
                            Outcome.UNKNOWN,
                            () -> calls.call(NameServices.CREATE, new Entry(name, newId.get()), deadline)
                                    .thenApply(groupId -> {
                                        if (groupId == 0) {
                                            newId.set(calls.newId());
                                            throw Deadline.notYet("the new group was destroyed");
                                        }
                                        return groupId;
                                    })));
        });
    }

    @Override
    public CompletableFuture<Long> idOf(String name, Duration timeout) {
        return checked(name, () -> {
            Deadline deadline = calls.deadline(timeout);
            CompletableFuture<Long> found = deadline.retry(
                    "looking up " + quoted(name),
                    Outcome.NOT_APPLIED,
                    () -> calls.call(NameServices.LOOKUP, new Entry(name, 0), deadline));
            return learn(name, Futures.map(found, groupId -> requirePresent(name, groupId)));
        });
    }

    @Override
    public CompletableFuture<List<Entry>> list(String prefix, String after, int limit, Duration timeout) {
        return catchIntoFuture(() -> {
            NameServices.Page page = new NameServices.Page(prefix, after, limit);
            NameRules.requirePage(page);
            Deadline deadline = calls.deadline(timeout);
            return deadline.retry(
                    "listing the names", Outcome.NOT_APPLIED, () -> calls.call(NameServices.LIST, page, deadline));
        });
    }

    @Override
    public CompletableFuture<ProposalResult> propose(String name, byte[] command, Duration timeout) {
        return call(name, command, true, timeout, proposer);
    }

    @Override
    public CompletableFuture<byte @Nullable []> query(String name, byte[] query, Duration timeout) {
        return call(name, query, false, timeout, reader);
    }

    /** Sends any call as {@link #propose} or {@link #query} would.  */
    public <T extends @Nullable Object> CompletableFuture<T> call(
            String name, byte[] payload, boolean isCommand, Duration timeout, Sender<T> sender) {
        return catchIntoFuture(() -> routes.call(name, copyOf(payload), isCommand, timeout, sender));
    }

    private byte[] copyOf(byte[] payload) {
        int maxBytes = calls.requests().limits().maxBytes();
        if (payload.length > maxBytes) {
            throw MessageLimits.tooBig(payload.length, maxBytes);
        }
        return payload.clone();
    }

    @Override
    public CompletableFuture<SnapshotInfo> export(String name, Path file, Duration timeout) {
        Objects.requireNonNull(file, "file");
        return checked(name, () -> new ExportCall(calls, files, name, file, calls.deadline(timeout)).start());
    }

    @Override
    public CompletableFuture<Long> restore(String name, Path file, Duration timeout) {
        return checked(name, () -> restore(name, 0, file, timeout));
    }

    @Override
    public CompletableFuture<Long> replace(String name, long groupId, Path file, Duration timeout) {
        return checked(name, () -> {
            NameRules.requireId(groupId);
            return Futures.map(restore(name, groupId, file, timeout), newId -> {
                onEnded.accept(groupId);
                return newId;
            });
        });
    }

    private CompletableFuture<Long> restore(String name, long expectedId, Path file, Duration timeout) {
        Objects.requireNonNull(file, "file");
        return learn(name, new RestoreCall(calls, files, name, expectedId, file, calls.deadline(timeout)).start());
    }

    @Override
    public CompletableFuture<@Nullable Void> destroy(String name, Duration timeout) {
        return checked(name, () -> destroyPresent(name, calls.deadline(timeout)));
    }

    private CompletableFuture<@Nullable Void> destroyPresent(String name, Deadline deadline) {
        AtomicInteger attempts = new AtomicInteger();
        return Futures.then(
                idToDestroy(name, Outcome.NOT_APPLIED, deadline),
                found -> Futures.then(
                        end(new Entry(name, requirePresent(name, found)), false, attempts, deadline), endedId -> {
                            if (endedId != 0) {
                                return CompletableFuture.<@Nullable Void>completedFuture(null);
                            }
                            // Another call has come first, unless an earlier attempt of this one has destroyed the
                            // group.
                            return attempts.get() == 1 ? destroyPresent(name, deadline) : requireFree(name, deadline);
                        }));
    }

    private CompletableFuture<@Nullable Void> requireFree(String name, Deadline deadline) {
        return Futures.map(idToDestroy(name, Outcome.UNKNOWN, deadline), groupId -> {
            if (groupId != 0) {
                throw new FlotillaException.Unavailable(
                        Outcome.UNKNOWN,
                        "the group of " + quoted(name) + " is destroyed, but the name has got group " + groupId
                                + " meanwhile; destroy that one too if it is not wanted",
                        null);
            }
            return null;
        });
    }

    private CompletableFuture<Long> idToDestroy(String name, Outcome outcome, Deadline deadline) {
        NameServices.Destroy question = new NameServices.Destroy(new Entry(name, 0), false);
        return deadline.retry(
                "looking up " + quoted(name), outcome, () -> calls.call(NameServices.DESTROY, question, deadline));
    }

    @Override
    public CompletableFuture<@Nullable Void> destroy(String name, long groupId, Duration timeout) {
        return destroy(new Entry(name, groupId), false, timeout);
    }

    @Override
    public CompletableFuture<@Nullable Void> forceDestroy(String name, long groupId, Duration timeout) {
        return destroy(new Entry(name, groupId), true, timeout);
    }

    private CompletableFuture<@Nullable Void> destroy(Entry group, boolean force, Duration timeout) {
        return checked(group.name(), () -> {
            NameRules.requireId(group.groupId());
            return Futures.<Long, @Nullable Void>map(
                    end(group, force, new AtomicInteger(), calls.deadline(timeout)), any -> null);
        });
    }

    private CompletableFuture<Long> end(Entry group, boolean force, AtomicInteger attempts, Deadline deadline) {
        CompletableFuture<Long> ended = deadline.retry("destroying " + quoted(group.name()), Outcome.UNKNOWN, () -> {
            attempts.incrementAndGet();
            return calls.call(NameServices.DESTROY, new NameServices.Destroy(group, force), deadline);
        });
        return Futures.map(ended, groupId -> {
            routes.forget(group.name(), group.groupId());
            onEnded.accept(group.groupId());
            return groupId;
        });
    }

    /** Fails the exports and restores in progress, and stops their thread. */
    public void close(long timeoutMs) {
        files.close(timeoutMs);
    }

    private CompletableFuture<Long> learn(String name, CompletableFuture<Long> found) {
        return Futures.map(found, groupId -> {
            routes.learn(name, groupId);
            return groupId;
        });
    }

    private static long requirePresent(String name, long groupId) {
        if (groupId == 0) {
            throw NameRules.absent(name);
        }
        return groupId;
    }

    static String quoted(String name) {
        return "\"" + name + "\"";
    }

    private static <T extends @Nullable Object> CompletableFuture<T> checked(
            String name, Supplier<CompletableFuture<T>> call) {
        return catchIntoFuture(() -> {
            NameRules.requireName(name);
            return call.get();
        });
    }
}
